/*-------------------------------------------------------------------------
 *
 * files.h
 *		Reads and changes files.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FILES_H
#define CTL_FILES_H

extern char *ctl_path(const char *directory, const char *name);
extern char *ctl_path_parent(const char *path);
extern bool ctl_file_exists(const char *path);

/*
 * With a zero byte after it; NULL if there is no such file.  "length" may be NULL.  Without
 * a path, reads the standard input.
 */
extern char *ctl_file_read(const char *path, size_t *length);

/* Replaces the file at once, and keeps its permissions.  A new one is for its owner only. */
extern void ctl_file_write_bytes(const char *path, const char *bytes, size_t length);
extern void ctl_file_write(const char *path, const char *text);

extern void ctl_file_rename(const char *from, const char *to);

/* A file or a whole directory, if it exists. */
extern void ctl_file_remove(const char *path);

/* With its parents, unless it exists. */
extern void ctl_directory_make(const char *path);

/* Sorted, with NULL after the last; none if the directory cannot be read. */
extern char **ctl_directory_list(const char *path);

/* Is the word in the list, which ends with NULL?  A final "*" there stands for any text. */
extern bool ctl_is_listed(const char *word, const char *const *list);

/* Removes what is in the directory and in such a list. */
extern void ctl_directory_remove_listed(const char *directory, const char *const *names);

#endif							/* CTL_FILES_H */

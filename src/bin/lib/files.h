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
extern bool ctl_is_directory(const char *path);
extern bool ctl_is_mount_point(const char *path);

/* The rest of a path that lies below that directory; otherwise NULL. */
extern const char *ctl_path_below(const char *directory, const char *path);

/* The absolute path to which a symbolic link leads, whether that exists or not; otherwise NULL. */
extern char *ctl_link_read(const char *path);

/* Replaces what is there at once. */
extern void ctl_link_write(const char *path, const char *target);

/* Could a file be created there, together with the directories that it lacks?  Sets errno. */
extern bool ctl_directory_is_writable(const char *path);

/* With a zero byte after it; NULL if there is no such file.  "length" may be NULL. */
extern char *ctl_file_read(const char *path, size_t *length);

/* The same for a file that the user has named, which may be any.  "-" is the standard input. */
#define CTL_INPUT_MAX_BYTES		(1024 * 1024)
extern char *ctl_file_read_input(const char *path);

/* Replaces the file at once.  With mode 0 it keeps its own, or gets that of the server's files. */
extern void ctl_file_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode);
extern void ctl_file_write(const char *path, const char *text);

/* Keeps other commands away from an existing file or directory until this one ends. */
extern void ctl_file_lock(const char *path);
extern void ctl_file_lock_open(int fd, const char *path);

extern void ctl_file_rename(const char *from, const char *to);

/* A file or a whole directory, if it exists. */
extern void ctl_file_remove(const char *path);

/* With its parents, unless it exists.  It gets the mode of the server's directories. */
extern void ctl_directory_make(const char *path);

/* Sorted, with NULL after the last; none if the directory cannot be read. */
extern char **ctl_directory_list(const char *path);

/* Is the word in the list, which ends with NULL?  A final "*" there stands for any text. */
extern bool ctl_is_listed(const char *word, const char *const *list);

/* Removes what is in the directory and in such a list. */
extern void ctl_directory_remove_listed(const char *directory, const char *const *names);

#endif							/* CTL_FILES_H */

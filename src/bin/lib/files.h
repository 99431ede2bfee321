/*-------------------------------------------------------------------------
 *
 * files.h
 *		Reads and changes files.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FILES_H
#define CTL_FILES_H

extern bool ctl_file_exists(const char *path);

/* The absolute path to which a symbolic link leads, whether that exists or not; otherwise NULL. */
extern char *ctl_file_read_link(const char *path);

/* Replaces what is there at once. */
extern void ctl_file_write_link(const char *path, const char *target);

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

#endif							/* CTL_FILES_H */

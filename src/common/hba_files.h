/*-------------------------------------------------------------------------
 *
 * hba_files.h
 *		Finds the files that pg_hba.conf or pg_ident.conf consists of, and splits their lines into words.
 *
 * Only the server judges whether the files are valid.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_FILES_H
#define PG_LEADER_HBA_FILES_H

/*
 * A callback of hba_files_walk().  It returns the file's text, or NULL if the file is missing or is to be
 * skipped.
 */
typedef const char *(*HbaVisitor) (const char *path, bool is_directory, void *context);

/*
 * Calls "visit" for the file, and for each file that it names by an include directive or by "@", recursively.
 * For a directory of include_dir, the visitor returns the names of its files, one on each line.
 */
extern void hba_files_walk(const char *path, HbaVisitor visit, void *context);

/*
 * Returns the next word of a line, or item of a list, without its quotes, and advances *line.  Returns NULL at
 * the end of the line, or at a comment.
 */
extern char *hba_files_next_word(const char **line);

/*
 * Returns the files that the lines of pg_hosts.conf name, followed by NULL: each certificate and key, and with
 * "wants_authorities" each file of certificate authorities.  hba_files_walk() finds the parts of that file too.
 */
extern char **hba_files_list_certificates(const char *text, bool wants_authorities);

/* Returns whether any word or list item of the line, outside its comment, equals "wanted". */
extern bool hba_files_has_word(const char *line, const char *wanted);

#endif							/* PG_LEADER_HBA_FILES_H */

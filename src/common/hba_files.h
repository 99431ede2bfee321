/*-------------------------------------------------------------------------
 *
 * hba_files.h
 *		Finds the files that pg_hba.conf or pg_ident.conf consists of.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_FILES_H
#define PG_LEADER_HBA_FILES_H

/* Returns the text of the file, or NULL if there is none, or it is not to be followed. */
typedef const char *(*HbaVisitor) (const char *path, bool is_directory, void *context);

/*
 * Visits that file, and each that it names by an include directive or by "@".  For a directory
 * of include_dir, the visitor returns the names of its files, a line for each.
 */
extern void hba_files_walk(const char *path, HbaVisitor visit, void *context);

/* The next word of a line, or item of a list, without its quotes; NULL at the end, or at a comment. */
extern char *hba_files_next_word(const char **line);
extern bool hba_files_has_word(const char *line, const char *wanted);

/* The text without the marks around the shared rules, which so become the node's own. */
extern char *hba_files_unshare(const char *text);

#endif							/* PG_LEADER_HBA_FILES_H */

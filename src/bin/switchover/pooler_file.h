/*-------------------------------------------------------------------------
 *
 * pooler_file.h
 *		Reads and rewrites a file of database entries that PgBouncer includes.
 *
 * Functions that can fail return a message, which the caller frees, or NULL.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_POOLER_FILE_H
#define CTL_POOLER_FILE_H

/*
 * The primary that a pooler is to point at, with the same fields that the hook
 * for a change of leader gets.
 */
typedef struct CtlPoolerTarget
{
	int			node_id;
	int64		term;
	char		host[256];
	char		port[8];
} CtlPoolerTarget;

/*
 * The prefix of the temporary entry by which pgbouncer.c tests that PgBouncer
 * includes the file.
 */
#define CTL_PGBOUNCER_PROBE		"pg_leaderctl_probe"

/* A file of database entries that PgBouncer includes, while it is locked. */
typedef struct CtlPoolerFile
{
	const char *path;
	int			lock;			/* descriptor of the locked directory; -1: not
								 * open */
	char	   *text;			/* the file's contents, without leftover probe
								 * entries */
	CtlPoolerTarget target;		/* host and port of its first entry */
	int			other_line;		/* line of an entry with another target; 0:
								 * none */
} CtlPoolerFile;

/*
 * Locks and reads PgBouncer's file of database entries.  Returns an error
 * message, or NULL.  The caller must call ctl_pooler_file_close() in either case.
 */
extern char *ctl_pooler_file_open(CtlPoolerFile *file, const char *path, int64 limit_us);

/* Releases the lock, and frees the text. */
extern void ctl_pooler_file_close(CtlPoolerFile *file);

/* Does an entry of PgBouncer's file of databases, perhaps the wildcard "*", apply to this database? */
extern bool ctl_pooler_file_covers(const CtlPoolerFile *file, const char *database);

/* Replaces the file atomically by this text.  Returns an error message, or NULL. */
extern char *ctl_pooler_file_write(const CtlPoolerFile *file, const char *text);

/*
 * Rewrites PgBouncer's file of database entries so that all entries have the
 * target's host and port.  Returns an error message, or NULL.
 */
extern char *ctl_pooler_file_repoint(const CtlPoolerFile *file, const CtlPoolerTarget *target);

#endif							/* CTL_POOLER_FILE_H */

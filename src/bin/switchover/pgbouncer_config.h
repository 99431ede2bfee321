/*-------------------------------------------------------------------------
 *
 * pgbouncer_config.h
 *		Changes the server that a PgBouncer's configuration names.
 *
 * Functions that can fail return a message, which the caller frees, or NULL.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PGBOUNCER_CONFIG_H
#define CTL_PGBOUNCER_CONFIG_H

/* The name of an entry that is in a file only while it is checked. */
#define CTL_PGBOUNCER_PROBE		"pg_leaderctl_probe"

/* A primary, as the hook is told of it. */
typedef struct CtlPoolerTarget
{
	int			node_id;
	int64		term;
	char		host[256];
	char		port[8];
} CtlPoolerTarget;

/* A file of database entries that PgBouncer includes, while it is locked. */
typedef struct CtlPoolerFile
{
	const char *path;
	int			lock;			/* its directory; -1: not open */
	char	   *text;			/* as it was read, but for probes */
	CtlPoolerTarget target;		/* host and port of its first entry */
	int			other_line;		/* an entry with another target; 0: none */
} CtlPoolerFile;

/* Locks and reads the file.  It has to be closed even if that fails. */
extern char *ctl_pgbouncer_file_open(CtlPoolerFile *file, const char *path, int64 deadline_us);
extern void ctl_pgbouncer_file_close(CtlPoolerFile *file);

/* Does an entry of the file, perhaps "*", apply to this database? */
extern bool ctl_pgbouncer_file_covers(const CtlPoolerFile *file, const char *database);

/* Replaces the file atomically: by this text, or by its own with another target. */
extern char *ctl_pgbouncer_file_write(const CtlPoolerFile *file, const char *text);
extern char *ctl_pgbouncer_file_repoint(const CtlPoolerFile *file, const CtlPoolerTarget *target);

/* Has a shell command do it, which is killed at the deadline. */
extern char *ctl_pgbouncer_run_command(const char *command, const CtlPoolerTarget *target,
									   int64 deadline_us);

#endif							/* CTL_PGBOUNCER_CONFIG_H */

/*-------------------------------------------------------------------------
 *
 * archive_command.h
 *		Tells from the text of archive_command how it finds a file, and how the archive can be read.
 *
 * A new primary may offer a file that its predecessor has archived.  If the archive refuses it, only a
 * comparison with the archive's copy can tell that from an outage.  The copy is normally fetched by
 * restore_command.  But the example of PostgreSQL's manual, "test ! -f FILE && cp %p FILE", itself says where
 * the copy is, and that there is no more to archiving than making it.
 *
 * Commands are only parsed here, never run.  Any process may call these functions.  Memory is allocated with
 * palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_COMMAND_H
#define PG_LEADER_ARCHIVE_COMMAND_H

/* What happens without restore_command if a command is given a file that the archive has already. */
typedef enum DuplicateOutcome
{
	DUPLICATE_SETTLED,			/* the command or pg_leader compares the two
								 * files, or the command archives nothing */
	DUPLICATE_UNKNOWN,			/* the text of the command does not tell */
	DUPLICATE_REFUSED			/* the command tests for the file, and nothing
								 * compares the two */
} DuplicateOutcome;

/* Returns whether a command has %f but no %p, so that it has to find the file in pg_wal by itself. */
extern bool archive_command_takes_only_name(const char *command);

/*
 * If a command does nothing but refuse an existing file and copy the new one there, returns a shell command
 * that copies the file back, in the form of a restore_command.  Returns NULL for any other command.
 */
extern char *archive_command_reverse(const char *command);

/* Returns what comes of a duplicate with that command, if restore_command is not set. */
extern DuplicateOutcome archive_command_judge(const char *command);

/* Returns a phrase that tells the operator why restore_command is needed, for any outcome but DUPLICATE_SETTLED. */
extern const char *archive_command_advice(DuplicateOutcome outcome);

/*
 * Returns a shell command that fetches a file of this server's archive for a comparison: restore_command, or
 * else the reverse of archive_command.  Returns NULL if there is neither.
 */
extern const char *archive_command_for_comparison(void);

/*
 * Like archive_command_for_comparison(), for the file "name" that the archive has refused, and that this server
 * has at "path", which has no percent sign.  A crash during the "cp" of PostgreSQL's example leaves the beginning
 * of a file in the archive.  If archive_command is that example, the result first completes such a copy.
 */
extern const char *archive_command_for_refused(const char *name, const char *path);

#endif							/* PG_LEADER_ARCHIVE_COMMAND_H */

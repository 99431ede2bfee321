/*-------------------------------------------------------------------------
 *
 * clone_command.h
 *		Decides whether a clone may begin, and how pg_basebackup is run for it.
 *
 * Every clone is decided here: that of a rejoin or of "reinit", which the server takes, and those of "setup",
 * "run" and "upgrade", which pg_leaderctl takes.  The caller describes source, places and settings in a
 * CloneRequest, has clone_room_assess() measure the places, and runs the command that it gets.  The functions
 * depend on their arguments alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLONE_COMMAND_H
#define PG_LEADER_CLONE_COMMAND_H

#include "common/clone_rules.h"

/* How a program logs in at the source. */
typedef struct CloneSource
{
	const char *conninfo;		/* it may have passwords */
	const char *service_file;	/* where a private file may be written */
	bool		has_default_service;	/* the program inherits PGSERVICE */
} CloneSource;

/* The data directory, the WAL or a tablespace of a clone. */
typedef struct ClonePart
{
	/*
	 * The directory that pg_basebackup is to fill.  For the WAL, NULL means
	 * the usual place in the data directory.
	 */
	const char *target;

	/*
	 * The caller sets place.directory to a directory on the same volume,
	 * which is the one with the old data if there is any.  The other fields
	 * stay zero unless the place is measured.
	 */
	ClonePlace	place;

	/* These are set only for a tablespace. */
	Oid			oid;
	const char *source_path;	/* its location at the source */
} ClonePart;

typedef struct CloneRequest
{
	CloneSource source;
	ClonePart	data;
	ClonePart	wal;
	ClonePart  *tablespaces;
	int			tablespace_count;

	bool		checks_room;	/* pg_leader.clone_check_room */
	int			max_rate_kb;	/* pg_leader.clone_max_rate */
	bool		is_quiet;		/* no reports of progress */
	bool		is_synced_later;	/* the caller syncs the copy itself */
} CloneRequest;

/* A login without passwords on the command line, which all users of the host can read. */
typedef struct CloneLogin
{
	const char *conninfo;
	const char *environment[3]; /* entries NAME=VALUE, and then NULL */

	/*
	 * Unless "service" is NULL, the caller has to write it into
	 * "service_file", for the owner alone, while the program runs.
	 */
	const char *service;
	const char *service_file;
} CloneLogin;

typedef struct CloneCommand
{
	const char **arguments;		/* those after the program's name, and then
								 * NULL */
	CloneLogin	login;
} CloneCommand;

/* Adds a tablespace to a request.  "directory" becomes the directory of its place. */
extern void clone_command_add_tablespace(CloneRequest *request, Oid oid, const char *source_path,
										 const char *directory, const char *target);

/*
 * Returns true and fills in *command if the clone may begin.  Otherwise returns false, and describes in *shortage
 * the first volume that is too full.
 */
extern bool clone_command_make(const CloneRequest *request, CloneCommand *command, CloneShortage *shortage);

/*
 * These are two steps of clone_command_make().  The first is for a command that refuses early, and needs only the
 * places and checks_room.  The second also serves pg_rewind.
 */
extern bool clone_command_lacks_room(const CloneRequest *request, CloneShortage *shortage);
extern CloneLogin clone_command_login(const CloneSource *source);

#endif							/* PG_LEADER_CLONE_COMMAND_H */

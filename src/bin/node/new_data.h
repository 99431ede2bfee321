/*-------------------------------------------------------------------------
 *
 * new_data.h
 *		Fills an empty data directory, by initdb or by a base backup.
 *
 * The files are made in a subdirectory, and moved up when they are complete and have the planned
 * configuration.  So whatever an interruption leaves behind is known to come from this command, and no
 * server can start on it.  Complete data is the point of no return, since making it may have taken
 * hours.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NEW_DATA_H
#define CTL_NEW_DATA_H

#include "bin/node/former_data.h"
#include "bin/node/room_check.h"
#include "bin/server/primary.h"

typedef struct CtlNewData
{
	const CtlLocal *local;
	CtlFormerData *former;		/* the old data to set aside; NULL if the
								 * directory is empty */
	bool		keeps_files;	/* keep the old data directory's files that
								 * are not part of the database */
	bool		takes_files;	/* also take the primary's files of that kind,
								 * where this host has none */
	bool		is_for_users;	/* initdb makes the cluster's database, and
								 * not that of a witness */

	/* These are used only for a clone. */
	CtlClonePlaces layout;
	SimpleStringList places;	/* all directories in "layout" */
	SimpleStringList of_source; /* files of the source's host, which are
								 * removed from the clone */
	int			node_id;		/* the node that the clone is for */
	int			max_rate_kb;	/* per second; 0: no limit */
	bool		must_check_room;	/* the room for the clone is to be
									 * checked, and has not been yet */
	bool		is_unattended;	/* a failed command is repeated automatically,
								 * as in a container */
} CtlNewData;

/* The server that is to be cloned. */
typedef struct CtlCloneSource
{
	const char *name;
	CtlClonePlaces places;
} CtlCloneSource;

/* Returns whether the data directory is empty, apart from what an interrupted run may have left. */
extern bool ctl_new_data_has_room(const CtlLocal *local);

/*
 * Plans to carry the certificates and keys over from the old data directory to the new one, and its
 * configuration too if data->keeps_files is set.  "tls" has the node's options for TLS, which may name further
 * files.
 */
extern void ctl_new_data_plan_host_files(const CtlNewData *data, const char *tls);

/* Plans to carry one more file for TLS over from the old data directory, if it is there.  "path" may be NULL. */
extern void ctl_new_data_keep_tls_file(const CtlLocal *local, const char *path);

/* Plans to write initdb's configuration files, as far as the host lacks them.  Returns the future pg_control. */
extern const char *ctl_new_data_plan_initdb(const CtlNewData *data);

/*
 * Chooses the directories of a clone's WAL and tablespaces: as the options say, or else where the old data has
 * them, or else as on the primary.  Fails if they have no room.  Returns the future pg_control.
 */
extern const char *ctl_new_data_plan_clone(CtlNewData *data, const CtlLocalOptions *options, const CtlPrimary *primary);

/* Only chooses those directories, or fails, and needs no connection for that. */
extern void ctl_new_data_place_clone(CtlNewData *data, const CtlLocalOptions *options, const CtlCloneSource *source);

/*
 * For a run that makes no clone: fails unless WAL and tablespaces are where --waldir and --tablespace-mapping
 * say.
 */
extern void ctl_new_data_check_places(const CtlLocal *local, const CtlLocalOptions *options);

/* Creates the data by initdb, and runs the statements in its database "postgres".  Each must be a single line. */
extern void ctl_new_data_initdb(CtlNewData *data, const char *const *statements);

/*
 * Creates the data as a base backup, set up as a standby.  The source is "standby", unless that is NULL or its
 * backup fails, and otherwise the primary.
 */
extern void ctl_new_data_clone(CtlNewData *data, const CtlPrimary *primary, const CtlPrimary *standby, const char *tls);

/*
 * ctl_new_data_is_fresh() returns whether ctl_new_data_initdb() or ctl_new_data_clone() has made the data, in
 * this run or an interrupted one.  That stays true until ctl_new_data_end() is called.
 */
extern bool ctl_new_data_is_fresh(const CtlLocal *local);
extern void ctl_new_data_end(const CtlLocal *local);

/* Returns whether "directory" is, or lies in, the working directory into which this node makes a clone. */
extern bool ctl_new_data_is_clone(const CtlLocal *local, const char *directory);

/*
 * ctl_new_data_is_interrupted() returns whether a run has left the data directory half replaced.
 * ctl_new_data_resume() then moves the new data into place if it is complete, or else puts the old data back.
 */
extern bool ctl_new_data_is_interrupted(const CtlLocal *local);
extern void ctl_new_data_resume(const CtlLocal *local);

/* Lets the failed clones of this process's later children add up, so that each pauses for longer than the last. */
extern void ctl_new_data_share_failures(void);

#endif							/* CTL_NEW_DATA_H */

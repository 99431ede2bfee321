/*-------------------------------------------------------------------------
 *
 * new_data.h
 *		Fills an empty data directory, by initdb or by a base backup.
 *
 * The files are made in a subdirectory, and moved up when they are complete and have the planned
 * configuration.  So what an interruption leaves behind is known to be ours, and no server can
 * start on it.  Complete data is the point of no return: it may have taken hours.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NEW_DATA_H
#define CTL_NEW_DATA_H

#include "bin/server/primary.h"
#include "bin/setup/former_data.h"

typedef struct CtlNewData
{
	const CtlLocal *local;
	CtlFormerData *former;		/* NULL: the directory is empty */
	bool		keeps_files;	/* all of the former data that are no database */
	bool		takes_files;	/* the primary's other such files */

	/* Of a clone. */
	SimpleStringList options;	/* of pg_basebackup */
	SimpleStringList places;	/* of WAL and tablespaces */
	SimpleStringList of_source; /* files that belong to the primary's host */
} CtlNewData;

/* Does the directory hold nothing but what an interrupted run may have left? */
extern bool ctl_new_data_has_room(const CtlLocal *local);

/* Plans to take the certificates and keys over from the former data, and perhaps its configuration. */
extern void ctl_new_data_plan_host_files(const CtlNewData *data, const char *tls);

/* The same for another such file, if the former data has it.  The path may be NULL. */
extern void ctl_new_data_keep_tls_file(const CtlLocal *local, const char *path);

/* Plans the configuration files that the host lacks.  Returns the future pg_control. */
extern const char *ctl_new_data_plan_initdb(const CtlNewData *data);

/*
 * Chooses the places of WAL and tablespaces: as the options say, else where the former data has
 * them, else as on the primary.  Returns the future pg_control.
 */
extern const char *ctl_new_data_plan_clone(CtlNewData *data, const CtlLocalOptions *options, const CtlPrimary *primary);

/* If there is to be no clone: fails unless the data is where the options would have put it. */
extern void ctl_new_data_check_places(const CtlLocal *local, const CtlLocalOptions *options);

/* The statements are run in the database "postgres", and have one line each. */
extern void ctl_new_data_initdb(CtlNewData *data, const char *const *statements);

/* Clones the primary, as a standby. */
extern void ctl_new_data_clone(CtlNewData *data, const CtlPrimary *primary, const char *tls);

/* Has one of these two made the data, and ctl_new_data_end() was not called yet? */
extern bool ctl_new_data_is_fresh(const CtlLocal *local);
extern void ctl_new_data_end(const CtlLocal *local);

/* Is that the directory into which this node clones? */
extern bool ctl_new_data_is_clone(const CtlLocal *local, const char *directory);

/* After an interruption: moves complete data into place, or else puts the former data back. */
extern bool ctl_new_data_is_interrupted(const CtlLocal *local);
extern void ctl_new_data_resume(const CtlLocal *local);

#endif							/* CTL_NEW_DATA_H */

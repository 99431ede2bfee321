/*-------------------------------------------------------------------------
 *
 * start_check.h
 *		Checks whether the server would start with its present configuration files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_CHECK_H
#define PG_LEADER_START_CHECK_H

/*
 * Returns whether the configuration files have correct syntax, and a valid value for each single setting.
 * Conflicts between settings are not found, as they show only in a real start.  This runs a program and waits
 * for it, so it is for the postmaster, or a child of a worker.
 */
extern bool start_check_is_valid(void);

/*
 * Returns a phrase that says why a restart might not bring the server back as it runs now, or NULL if no
 * reason is known.  Any pending change that needs a restart counts as a risk.  This only reads files, so a
 * worker may call it.
 */
extern const char *start_check_find_risk(void);

/*
 * If pg_leaderctl runs this server only to try a configuration (bin/server/trial.h), raises FATAL for the
 * errors that a real start would find later, or would merely warn of.  Otherwise does nothing.  For
 * _PG_init().
 */
extern void start_check_trial(void);

#endif							/* PG_LEADER_START_CHECK_H */

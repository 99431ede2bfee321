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
 * Is the syntax correct, and each single value?  Conflicts between settings only show in
 * a start.  Runs a program: for the postmaster, or a child of a worker.
 */
extern bool start_check_is_valid(void);

/*
 * Why a restart might not bring the server back as it runs now; NULL: no reason is known.
 * Any change that needs a restart counts.  Only reads the files, so a worker may call it.
 */
extern const char *start_check_find_risk(void);

/*
 * In _PG_init().  If pg_leaderctl only tries the configuration (bin/server/trial.h), fail for
 * what a start would find later, or would merely warn of.
 */
extern void start_check_trial(void);

#endif							/* PG_LEADER_START_CHECK_H */

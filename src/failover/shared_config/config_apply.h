/*-------------------------------------------------------------------------
 *
 * config_apply.h
 *		The failover worker's child that tests, installs and reverts the shared configuration on this node.
 *
 * The failover worker decides in config_sync.c when the child runs.  It gives the child a SyncTask, and gets
 * one SyncReport.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_APPLY_H
#define PG_LEADER_CONFIG_APPLY_H

#include "common/named_text.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_start.h"
#include "shared/published_state.h"

/*
 * An unconfirmed change whose files are installed and have passed this node's test logins.  They are
 * reverted at end_ns unless the change is confirmed.
 */
typedef struct Probation
{
	int64		version;
	uint64		end_ns;			/* 0: there is no such change */
} Probation;

/* The input of the child, which cannot read shared memory itself. */
typedef struct SyncTask
{
	const char *own_host;
	const char *primary_host;	/* NULL: no primary is known */
	int			primary_port;
	bool		accepts_sessions;
	Probation	probation;
	bool		is_start_open;	/* this start awaits a verdict; only then are
								 * the next two fields valid */
	StartVerdict start_verdict;
	StartLogins logins;
} SyncTask;

/* The child's report to the failover worker. */
typedef struct SyncReport
{
	bool		is_shared;		/* this node has a shared configuration, or
								 * should have one */
	int64		version;		/* the version that the child has fetched; -1:
								 * none */
	bool		is_refused;
	char		problem[SHARED_NOTE_SIZE];
	Probation	probation;
	bool		is_taken_back;	/* the change that was on probation has been
								 * reverted */
	StartLogins logins;
	bool		is_start_judged;
	bool		must_restart;
	char		news_of_rules[CONFIG_RULES_NEWS_SIZE];
	NodeNames	names;			/* from the primary, or else from the file */
} SyncReport;

/*
 * The main function of the child process that keeps this node's shared configuration up to date.  It
 * reverts a change that was interrupted or not confirmed in time, repairs pg_hba.conf, helps to judge
 * a server start with new settings, fetches the nodes' names, fetches and installs the shared
 * configuration, and sends one report to the failover worker.
 */
extern void config_apply_run(int socket, const void *argument);

#endif							/* PG_LEADER_CONFIG_APPLY_H */

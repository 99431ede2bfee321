/*-------------------------------------------------------------------------
 *
 * compat.h
 *		What differs between the versions of PostgreSQL that pg_leader runs
 *		in: 15 to 18.
 *
 * Each name here is that of the newest version, or one of our own where the
 * call itself has changed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMPAT_H
#define PG_LEADER_COMPAT_H

/* Another version may compile, yet differ in the internals of failover/README.md. */
#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 190000
#error "pg_leader needs PostgreSQL 15, 16, 17 or 18"
#endif

#include "fmgr.h"
#include "funcapi.h"
#include "postmaster/startup.h"
#include "storage/latch.h"
#include "storage/lock.h"
#include "utils/memutils.h"

/* Where assign_synchronous_commit() is declared. */
#if PG_VERSION_NUM >= 160000
#include "utils/guc_hooks.h"
#else
#include "replication/syncrep.h"
#endif

/*
 * Workers take secret, peers and settings from the postmaster's memory, which
 * fork() hands down, and exec() would not.
 */
#ifdef EXEC_BACKEND
#error "pg_leader needs a PostgreSQL that was built without EXEC_BACKEND"
#endif

/* 18 has it in front of a declaration, in place of pg_attribute_noreturn(). */
#ifndef pg_noreturn
#define pg_noreturn __attribute__((noreturn))
#endif

/* 15.0 knows it by this name only; 15 keeps that, 16 does not. */
#if PG_VERSION_NUM < 160000
#define InitMaterializedSRF(fcinfo, flags)	SetSingleFuncCall(fcinfo, flags)
#endif

/* Does this process hold that lock on a shared catalog?  17 has another argument. */
static inline bool
compat_holds_shared_catalog(Oid relation, LOCKMODE mode)
{
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, InvalidOid, relation);
#if PG_VERSION_NUM >= 170000
	return LockHeldByMe(&tag, mode, false);
#else
	return LockHeldByMe(&tag, mode);
#endif
}

/* 17 asks for a resource owner, and NULL is none; before it was a context. */
static inline WaitEventSet *
compat_create_wait_event_set(int event_count)
{
#if PG_VERSION_NUM >= 170000
	return CreateWaitEventSet(NULL, event_count);
#else
	return CreateWaitEventSet(TopMemoryContext, event_count);
#endif
}

/*
 * What a walreceiver's "connect" is given; its first argument can be replaced.  And
 * what a standby's gives.
 */
#if PG_VERSION_NUM >= 170000
#define COMPAT_CONNECT_PARAMETERS \
	const char *conninfo, bool replication, bool logical, \
	bool must_use_password, const char *appname, char **err
#define COMPAT_CONNECT_ARGUMENTS(first) \
	first, replication, logical, must_use_password, appname, err
#define COMPAT_CONNECT_STANDBY(conninfo, name, problem) \
	conninfo, true, false, false, name, problem
#elif PG_VERSION_NUM >= 160000
#define COMPAT_CONNECT_PARAMETERS \
	const char *conninfo, bool logical, bool must_use_password, \
	const char *appname, char **err
#define COMPAT_CONNECT_ARGUMENTS(first) \
	first, logical, must_use_password, appname, err
#define COMPAT_CONNECT_STANDBY(conninfo, name, problem) \
	conninfo, false, false, name, problem
#else
#define COMPAT_CONNECT_PARAMETERS \
	const char *conninfo, bool logical, const char *appname, char **err
#define COMPAT_CONNECT_ARGUMENTS(first) \
	first, logical, appname, err
#define COMPAT_CONNECT_STANDBY(conninfo, name, problem) \
	conninfo, false, name, problem
#endif

/* 18 keeps a library's name and version, for pg_get_loaded_modules(). */
#ifndef PG_MODULE_MAGIC_EXT
#define PG_MODULE_MAGIC_EXT(...) PG_MODULE_MAGIC
#endif

#if PG_VERSION_NUM < 170000
#define TransamVariables	ShmemVariableCache
#endif

#if PG_VERSION_NUM < 180000
#define ProcessStartupProcInterrupts()	HandleStartupProcInterrupts()
#endif

/* 17 has a WAL summarizer, for which the end of recovery waits. */
#if PG_VERSION_NUM >= 170000
#include "postmaster/walsummarizer.h"

static inline XLogRecPtr
compat_summarized_lsn(void)
{
	TimeLineID	timeline;
	XLogRecPtr	summarized;
	XLogRecPtr	pending;
	int			pid;

	GetWalSummarizerState(&timeline, &summarized, &pending, &pid);
	return pending;
}

#define compat_summarizes_wal()		summarize_wal
#define compat_ignore_summarizer()	((void) (summarize_wal = false))
#else
#define compat_summarized_lsn()		0
#define compat_summarizes_wal()		false
#define compat_ignore_summarizer()	((void) 0)
#endif

#if PG_VERSION_NUM >= 180000
#define compat_wake_summarizer()	WakeupWalSummarizer()
#elif PG_VERSION_NUM >= 170000
#define compat_wake_summarizer()	SetWalSummarizerLatch()
#else
#define compat_wake_summarizer()	((void) 0)
#endif

/* 17 has names for the wait events of extensions, and synchronizes slots itself. */
#if PG_VERSION_NUM >= 170000
#define compat_wait_event(name)		WaitEventExtensionNew(name)
#define compat_is_syncing_slots()	IsSyncingReplicationSlots()
#else
#define compat_wait_event(name)		PG_WAIT_EXTENSION
#define compat_is_syncing_slots()	false
#endif

/* All settings of this process, and their number (utils/guc_tables.h). */
#if PG_VERSION_NUM >= 160000
#define compat_get_guc_variables(count)	get_guc_variables(count)
#else
#define compat_get_guc_variables(count)	(*(count) = GetNumConfigOptions(), get_guc_variables())
#endif

/* Does recovery invalidate a logical slot when it removes catalog rows that the slot needs? */
#define COMPAT_RECOVERY_INVALIDATES_SLOTS	(PG_VERSION_NUM >= 160000)

#endif							/* PG_LEADER_COMPAT_H */

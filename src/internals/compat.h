/*-------------------------------------------------------------------------
 *
 * compat.h
 *		What differs between the versions of PostgreSQL that pg_leader runs
 *		in: 15 to 19.
 *
 * This header is for what any file may need.  A difference in one of the server's
 * private structures is handled in the file of this folder that reads the structure.
 * Each name here is that of the newest version, or begins with "compat".
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMPAT_H
#define PG_LEADER_COMPAT_H

/*
 * Refuse other versions.  They might compile, and yet differ in the internals
 * that README.md lists.
 */
#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 200000
#error "pg_leader needs PostgreSQL 15, 16, 17, 18 or 19"
#endif

#include "fmgr.h"
#include "funcapi.h"
#include "postmaster/startup.h"
#include "storage/latch.h"
#include "storage/lock.h"
#include "utils/memutils.h"

/*
 * The workers inherit the secret, the list of nodes and the settings in the postmaster's
 * memory.  With EXEC_BACKEND they would be started by exec(), which does not keep that memory.
 */
#ifdef EXEC_BACKEND
#error "pg_leader needs a PostgreSQL that was built without EXEC_BACKEND"
#endif

/* Marks a function that does not return, in front of its declaration.  PostgreSQL defines this from 18 on. */
#ifndef pg_noreturn
#define pg_noreturn __attribute__((noreturn))
#endif

/* PostgreSQL 15.0 has only the old name of this function.  Later releases of 15 have both, and 16 only the new one. */
#if PG_VERSION_NUM < 160000
#define InitMaterializedSRF(fcinfo, flags)	SetSingleFuncCall(fcinfo, flags)
#endif

/* Does this process hold a lock of exactly that mode on that shared catalog? */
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

/*
 * Creates a set of wait events that lasts as long as the process.  The first argument of CreateWaitEventSet() is a
 * resource owner from 17 on, and a memory context before.
 */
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
 * The parameters of walrcv_connect() differ between versions.  The first macro declares them.  The second passes them
 * on, with another connection string.  The third gives the arguments for a physical replication connection.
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

/* From 18 on, this macro records a library's name and version for pg_get_loaded_modules(). */
#ifndef PG_MODULE_MAGIC_EXT
#define PG_MODULE_MAGIC_EXT(...) PG_MODULE_MAGIC
#endif

#if PG_VERSION_NUM < 180000
#define ProcessStartupProcInterrupts()	HandleStartupProcInterrupts()
#endif

#if PG_VERSION_NUM < 190000
#define CHECKPOINT_FAST		CHECKPOINT_IMMEDIATE
#endif

/* Passes on the parameters that SIGNAL_ARGS declares. */
#if PG_VERSION_NUM >= 190000
#define COMPAT_SIGNAL_ARGUMENTS		postgres_signal_arg, pg_siginfo
#else
#define COMPAT_SIGNAL_ARGUMENTS		postgres_signal_arg
#endif

/* XLogFindNextRecord(), without the message that it returns from 19 on. */
#if PG_VERSION_NUM >= 190000
#define compat_find_next_record(reader, position)	XLogFindNextRecord(reader, position, &(char *) {NULL})
#else
#define compat_find_next_record(reader, position)	XLogFindNextRecord(reader, position)
#endif

/* Returns a wait event with that name.  Before 17, all waits of extensions have the same event. */
#if PG_VERSION_NUM >= 170000
#define compat_wait_event(name)		WaitEventExtensionNew(name)
#else
#define compat_wait_event(name)		PG_WAIT_EXTENSION
#endif

/* ----------
 * What a version has, and how it names things
 * ----------
 */

#define COMPAT_MAJOR_VERSION	(PG_VERSION_NUM / 10000)

/* Does the server have the setting transaction_timeout? */
#define COMPAT_HAS_TRANSACTION_TIMEOUT	(PG_VERSION_NUM >= 170000)

/* The option of VACUUM, with a leading comma, that saves a scan of pg_class after each command. */
#if PG_VERSION_NUM >= 160000
#define COMPAT_SKIP_DATABASE_STATS		", SKIP_DATABASE_STATS"
#else
#define COMPAT_SKIP_DATABASE_STATS		""
#endif

/* The setting that limits replication origins, and a list of those that limit origins and slots. */
#if PG_VERSION_NUM >= 180000
#define COMPAT_ORIGIN_LIMIT				"max_active_replication_origins"
#define COMPAT_SLOT_AND_ORIGIN_LIMITS	COMPAT_ORIGIN_LIMIT, "max_replication_slots"
#else
#define COMPAT_ORIGIN_LIMIT				"max_replication_slots"
#define COMPAT_SLOT_AND_ORIGIN_LIMITS	COMPAT_ORIGIN_LIMIT
#endif

/*
 * An SQL expression for the library that the server loads for a row of pg_proc.  From 18 on it drops a leading
 * "$libdir/", and looks for the library in all of dynamic_library_path.
 */
#if PG_VERSION_NUM >= 180000
#define COMPAT_FUNCTION_LIBRARY		"regexp_replace(probin, '^[$]libdir/([^/]*)$', E'\\\\1')"
#else
#define COMPAT_FUNCTION_LIBRARY		"probin"
#endif

/*
 * An SQL expression for the file that a row of pg_hba_file_rules or pg_ident_file_mappings comes from.  Before 16 no
 * rules can be included from other files, so it is the file that "setting" names.
 */
#if PG_VERSION_NUM >= 160000
#define COMPAT_RULE_FILE(setting)	"file_name"
#else
#define COMPAT_RULE_FILE(setting)	"current_setting('" setting "')"
#endif

/* Does a logical slot need wal_level = logical?  From 19 on, the slot itself makes the server write such WAL. */
#define COMPAT_SLOTS_NEED_LOGICAL_LEVEL		(PG_VERSION_NUM < 190000)

/* Does recovery invalidate a logical slot when it removes catalog rows that the slot needs? */
#define COMPAT_RECOVERY_INVALIDATES_SLOTS	(PG_VERSION_NUM >= 160000)

#endif							/* PG_LEADER_COMPAT_H */

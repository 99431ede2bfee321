/*-------------------------------------------------------------------------
 *
 * rejoin_source.c
 *		Asks another node's server whether data can be taken from it.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/clone_standby.h"
#include "common/controldata_utils.h"
#include "failover/fetch/archive_restore.h"
#include "failover/files/tablespace_place.h"
#include "failover/peer/new_password.h"
#include "failover/rejoin/rejoin_source.h"
#include "failover/server/conninfo.h"
#include "failover/wal/position.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/control_file.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/client.h"
#include "utils/builtins.h"

/* The time limit for a simple command, such as a replication command, which reads at most one small file. */
#define COMMAND_TIMEOUT_S	10

/* The time limit for a login grows by the first with each round, up to the second, unless the user has set one. */
#define LOGIN_TIMEOUT_S		5
#define LOGIN_TIMEOUT_MAX_S	30

/* How long an attempt at a rewind waits for the source's first checkpoint, and after how long that is worth a note. */
#define CHECKPOINT_WAIT_S	600
#define CHECKPOINT_USUAL_S	10

/* The first time limit for a silent source if wal_receiver_timeout is disabled. */
#define DEFAULT_TIMEOUT_S	60

#define DOUBLINGS_MAX		8

/*
 * A query that fails if pg_rewind would fail to read the source's files.  It lists the files as pg_rewind
 * does, and opens all that pg_rewind copies, except those of relations.  It needs the same privileges as
 * pg_rewind.  It leaves out the directories of the databases, which can have millions of files.  The source checks
 * those faster by itself (files/file_obstacles.h).
 */
#define FILES_QUERY \
	"WITH RECURSIVE files (path, isdir) AS (" \
	" SELECT '.'::text, true UNION ALL" \
	" SELECT path || '/' || name, file.isdir FROM files," \
	"  pg_ls_dir(CASE WHEN files.isdir AND path !~ '^[.]/(base|pg_tblspc/[0-9]+/PG_[0-9_]+)/[0-9]+$'" \
	"   THEN path END, true, false) AS name," \
	"  pg_stat_file(path || '/' || name, true) AS file)" \
	" SELECT count(pg_read_binary_file(path, 0, 0, true)), pg_read_binary_file('PG_VERSION')" \
	" FROM files WHERE NOT isdir AND path !~ '/[0-9._fsmv]+$|/pgsql_tmp|" \
	"^[.]/pg_(dynshmem|notify|replslot|serial|snapshots|stat_tmp|subtrans)/'"

#define PLACES_QUERY \
	"SELECT pg_tablespace_location(oid), oid FROM pg_tablespace"

/* A query that returns a row if the source is of version 0.5 or later. */
#define KNOWS_NAME_QUERY \
	"SELECT FROM pg_settings WHERE name = 'pg_leader.clone_max_rate'"

/* The source answers this by checking its own files, and has an SQLSTATE for those that no base backup can read. */
#define OBSTACLE_QUERY \
	"SELECT pg_read_binary_file('PG_VERSION', 0, 0, true)"
#define OBSTACLE_SQLSTATE	"58030"

#define IS_WALSENDER_QUERY \
	"SELECT pg_backend_pid() IN (SELECT pid FROM pg_stat_get_wal_senders())"

#define CONTROL_QUERY \
	"SELECT encode(pg_read_binary_file('" XLOG_CONTROL_FILE "'), 'hex')"

/*
 * Returns for how many seconds the source of a rewind or clone may be silent: wal_receiver_timeout, or
 * a default if that is disabled, doubled for each timeout so far.  A healthy source is also silent
 * during the checkpoint that begins a base backup, so the limit has to grow until that checkpoint fits
 * in.
 */
int
rejoin_source_timeout_s(const RejoinSource *source)
{
	int64		timeout_ms = wal_receiver_timeout_ms();
	int			first_s = timeout_ms > 0 ? (int) ((timeout_ms + 999) / 1000) : DEFAULT_TIMEOUT_S;

	return first_s << Min(Max(*source->timeouts, 0), DOUBLINGS_MAX);
}

void
rejoin_source_observe_timeout(const RejoinSource *source)
{
	*source->timeouts = Min(*source->timeouts + 1, DOUBLINGS_MAX);
}

static void
ignore_notice(void *argument, const char *message)
{
}

/*
 * Runs a query on the source of a rewind or clone, with a time limit.  Returns false, with
 * session->error set, if this or an earlier step of the session has failed.
 */
static bool
ask(Client *session, const char *query, int timeout_s)
{
	session->deadline_ns = clock_now_ns() + timeout_s * CLOCK_NS_PER_S;
	session->timeout_error = psprintf("the server has not answered for %d s", timeout_s);
	return client_ask(session, query);
}

static char *
make_conninfo(const RejoinSource *source, bool is_replication)
{
	int			timeout_s = LOGIN_TIMEOUT_S * Min(Max(source->round, 1), LOGIN_TIMEOUT_MAX_S / LOGIN_TIMEOUT_S);
	const ConnstrItem items[] = {{"connect_timeout", psprintf("%d", timeout_s),.is_default = true}, {NULL}};

	return conninfo_for_rejoin(connstr_change(PrimaryConnInfo, items, NULL), source->name.host, source->port,
							   is_replication);
}

/*
 * Connects to the source of a rewind or clone.  A failure is left in the session's "error", and makes
 * later queries fail.
 */
static Client
connect_to(const char *conninfo)
{
	Client		session = {0};

	(void) client_connect(&session, conninfo);
	(void) PQsetNoticeProcessor(session.connection, ignore_notice, NULL);
	return session;
}

static Client
open_session(const RejoinSource *source, bool is_replication)
{
	const char *conninfo = make_conninfo(source, is_replication);
	Client		session = connect_to(conninfo);

	if (session.failure != LOGIN_FAILURE_PASSWORD || !new_password_adopt(conninfo))
		return session;
	(void) client_close(&session);
	return connect_to(conninfo);
}

/*
 * Opens a session in the way in which pg_rewind can, and leaves that way in source->conninfo.  A full server lends it
 * the place of a walsender (peer/rewind_session.h).  An earlier version starts a real walsender instead, which is of no
 * use to pg_rewind.
 */
static Client
open_rewind_session(RejoinSource *source)
{
	char	   *conninfo = psprintf("%s replication=database", source->conninfo);
	Client		session = open_session(source, false);
	Client		lent;

	if (session.failure != LOGIN_FAILURE_FULL)
		return session;
	lent = connect_to(conninfo);
	if (!ask(&lent, IS_WALSENDER_QUERY, COMMAND_TIMEOUT_S) || client_value(&lent, 0)[0] != 'f')
	{
		/* The limit may be one that the role or the database has for good. */
		source->may_stay_busy = client_close(&lent) == NULL;
		return session;
	}
	(void) client_close(&session);
	source->conninfo = conninfo;
	return lent;
}

/*
 * Raises *position to the end of a standby's WAL as its pg_leader reports it, which includes the part of an
 * incomplete record.  After a restart, PostgreSQL itself reports only the last whole record, but the position
 * that this node needs can lie within the next one.  An error is ignored, since a node of an older version
 * does not have the setting.
 */
static void
ask_position(Client *session, RaftPosition *position)
{
	char	   *rest;

	if (ask(session, "SHOW " POSITION_SETTING, COMMAND_TIMEOUT_S) &&
		strtou64(client_value(session, 0), &rest, 16) == position->timeline)
		position->lsn = Max(position->lsn, strtou64(rest, NULL, 16));
	session->error = NULL;
}

/*
 * Gets the identity, WAL position and timeline history of a possible source of a rewind or clone.
 * Returns NULL or an error message.  It uses replication commands, which need no privilege beyond
 * those that a standby has anyway.
 */
char *
rejoin_source_identify(RejoinSource *source)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);
	uint64		identifier = control->system_identifier;
	Client		session = open_session(source, true);
	const char *in_hot_standby = PQparameterStatus(session.connection, "in_hot_standby");
	TimeLineID	timeline;
	char	   *rest;

	pfree(control);
	source->is_busy = session.failure == LOGIN_FAILURE_FULL;
	source->is_primary = in_hot_standby != NULL && strcmp(in_hot_standby, "off") == 0;
	if (ask(&session, "IDENTIFY_SYSTEM", COMMAND_TIMEOUT_S) &&
		strtou64(client_value(&session, 0), NULL, 10) != identifier)
		session.error = pstrdup("the server at its address is not of this database system");
	if (session.error != NULL)
		return client_close(&session);

	source->position.timeline = timeline = (TimeLineID) strtoul(client_value(&session, 1), NULL, 10);
	source->position.lsn = strtou64(client_value(&session, 2), &rest, 16) << 32;
	source->position.lsn |= strtou64(rest + (*rest == '/'), NULL, 16);
	source->conninfo = make_conninfo(source, false);
	if ((timeline == 1 || ask(&session, psprintf("TIMELINE_HISTORY %u", timeline), COMMAND_TIMEOUT_S)) &&
		(source->history = wal_history_parse(timeline, timeline == 1 ? "" : client_value(&session, 1))) == NIL)
		session.error = psprintf("invalid data in its history file of timeline %u", timeline);
	if (session.error == NULL && !source->is_primary)
		ask_position(&session, &source->position);
	return client_close(&session);
}

static char *
add_own_name(const char *conninfo, const char *name)
{
	return psprintf("%s application_name='%s" CLONE_NAME_SUFFIX "%d'", conninfo, name, guc_node_id);
}

/*
 * Tells the source which node is about to be rewound (peer/rejoin_logins.h), and returns why that login has failed, if
 * it has.  The sessions of the rewind itself cannot, as the source recognizes them by the plain name.
 */
static LoginFailure
announce(const RejoinSource *source, const char *name)
{
	Client		session = connect_to(add_own_name(make_conninfo(source, true), name));

	(void) client_close(&session);
	return session.failure;
}

bool
rejoin_source_tell_wait(const RejoinSource *source)
{
	LoginFailure failure = announce(source, WAITING_APPLICATION_NAME);

	return failure == LOGIN_FAILURE_NONE || failure == LOGIN_FAILURE_FULL;
}

/*
 * Waits until the source of a rewind has completed a checkpoint on its present timeline, and sets the
 * session's error if that takes too long.  pg_rewind of PostgreSQL 15 takes the source's timeline from
 * its last checkpoint.
 */
static void
await_checkpoint(Client *session, RejoinSource *source)
{
	for (int waited_s = 0; waited_s < CHECKPOINT_WAIT_S; waited_s++)
	{
		if (!ask(session, "SELECT timeline_id FROM pg_control_checkpoint()", rejoin_source_timeout_s(source)) ||
			strtou64(client_value(session, 0), NULL, 10) == source->position.timeline)
			return;
		if (waited_s % 60 == 1)
			ereport(LOG,
					(errmsg("waiting for the first checkpoint of node %d, which pg_rewind needs",
							source->node_id)));
		if (waited_s == CHECKPOINT_USUAL_S)
			(void) rejoin_source_tell_wait(source);
		pg_usleep(USECS_PER_SEC);
	}
	source->is_busy = true;
	session->error = psprintf("its first checkpoint has not ended in %d s", CHECKPOINT_WAIT_S);
}

/*
 * Sets the session's error if the source's data files have another format than this server's.  pg_rewind would keep
 * most of this server's pages, but take the control file from the source.  A running server never changes the
 * fields that describe the format, so a torn read does no harm.
 */
static void
compare_data_format(Client *session, const RejoinSource *source)
{
	bool		is_sound;
	const ControlFileData *own = get_controlfile(DataDir, &is_sound);
	ControlFileData other;
	const char *difference;

	if (!ask(session, CONTROL_QUERY, rejoin_source_timeout_s(source)))
		return;
	if (strspn(client_value(session, 0), "0123456789abcdef") < 2 * sizeof(other))
	{
		session->error = pstrdup("its control file is too short");
		return;
	}
	(void) hex_decode(client_value(session, 0), 2 * sizeof(other), (char *) &other);
	if ((difference = control_file_compare_format(own, &other)) != NULL)
		session->error = psprintf("the source differs from this server in %s", difference);
}

/*
 * Returns a TablespacePlace for each tablespace of the connected server that has an absolute location,
 * or NIL if the query fails.
 */
static List *
ask_places(Client *session, const RejoinSource *source)
{
	List	   *places = NIL;

	if (!ask(session, PLACES_QUERY, rejoin_source_timeout_s(source)))
		return NIL;
	for (int row = 0; row < PQntuples(session->result); row++)
	{
		TablespacePlace *place = palloc(sizeof(*place));

		place->path = pstrdup(PQgetvalue(session->result, row, 0));
		place->oid = atooid(PQgetvalue(session->result, row, 1));
		if (is_absolute_path(place->path))
			places = lappend(places, place);
	}
	return places;
}

/*
 * Returns whether an SQLSTATE is that of a transient error: a broken connection, a conflict, a lock that is
 * not available, a lack of resources, or a cancellation.  A limit such as temp_file_limit (53400) does not pass.
 */
static bool
is_transient_sqlstate(const char *sqlstate)
{
	static const char *const prefixes[] = {"08", "40", "55P03", "530", "531", "532", "533", "57"};

	for (int i = 0; i < lengthof(prefixes); i++)
	{
		if (strncmp(sqlstate, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

/* Returns whether the error of a query, or of the attempt to connect, is transient. */
static bool
has_transient_error(const Client *session)
{
	const char *sqlstate = PQresultErrorField(session->result, PG_DIAG_SQLSTATE);

	if (sqlstate != NULL || PQstatus(session->connection) == CONNECTION_OK)
		return sqlstate != NULL && is_transient_sqlstate(sqlstate);
	return !LOGIN_FAILURE_IS_LASTING(session->failure);
}

char *
rejoin_source_check_rewind(RejoinSource *source, XLogRecPtr fork)
{
	char	   *segment = wal_files_name(source->history, fork / wal_segment_size);
	Client		session;

	(void) announce(source, source->is_awaited ? WAITING_APPLICATION_NAME : REJOIN_APPLICATION_NAME);
	source->is_busy = false;
	session = open_rewind_session(source);
	compare_data_format(&session, source);
	(void) ask(&session, FILES_QUERY, rejoin_source_timeout_s(source));
	await_checkpoint(&session, source);

	/*
	 * Check that the source still has the WAL segment in which the two
	 * servers' histories fork, unless the archive can supply it.  pg_rewind
	 * would succeed without that WAL, but leave data that cannot be
	 * recovered.
	 */
	if (!archive_restore_is_configured() &&
		ask(&session, psprintf("SELECT size FROM pg_stat_file('" XLOGDIR "/%s', true)", segment),
			rejoin_source_timeout_s(source)) && client_value(&session, 0)[0] == '\0')
		session.error = psprintf("it has removed WAL segment %s, which follows the fork", segment);
	source->places = ask_places(&session, source);
	if (session.has_timed_out)
		rejoin_source_observe_timeout(source);
	source->is_busy |= session.has_timed_out || (session.error != NULL && has_transient_error(&session));
	return client_close(&session);
}

/* Returns the sizes of the connected server.  If it cannot, it logs why, and the result is empty. */
static CloneSizes
ask_sizes(Client *session, const RejoinSource *source)
{
	if (ask(session, CLONE_SIZES_QUERY, rejoin_source_timeout_s(source)))
		return clone_room_read_sizes(session->result);
	ereport(LOG,
			(errmsg("could not check whether there is room for a base backup of node %d", source->node_id),
			 errdetail_internal("%s", session->error)));
	return clone_room_read_sizes(NULL);
}

/*
 * Returns why a base backup of the connected server would fail, or NULL if no reason is known.  Even a base backup
 * that fails makes its source begin a new WAL segment, so retrying it would fill pg_wal and the archive.
 */
static char *
ask_obstacle(Client *session, const RejoinSource *source)
{
	const char *sqlstate;

	if (session->error != NULL || ask(session, OBSTACLE_QUERY, rejoin_source_timeout_s(source)))
		return NULL;
	sqlstate = PQresultErrorField(session->result, PG_DIAG_SQLSTATE);
	return sqlstate != NULL && strcmp(sqlstate, OBSTACLE_SQLSTATE) == 0 ? pstrdup(session->error) : NULL;
}

void
rejoin_source_inspect(RejoinSource *source)
{
	Client		session = open_session(source, false);

	source->places = ask_places(&session, source);

	/*
	 * Keep the plain name for a source of an older version, which would not
	 * recognize the longer one as that of a rejoin.
	 */
	if (ask(&session, KNOWS_NAME_QUERY, COMMAND_TIMEOUT_S) && PQntuples(session.result) > 0)
		source->conninfo = add_own_name(source->conninfo, REJOIN_APPLICATION_NAME);
	if (guc_clone_check_room)
		source->sizes = ask_sizes(&session, source);
	source->obstacle = ask_obstacle(&session, source);
	(void) client_close(&session);
}

/* Returns whether the standby is the node that it is taken for, and is in this node's zone. */
static bool
is_in_own_zone(const RejoinSource *standby)
{
	Client		session = open_session(standby, false);
	bool		is_near = ask(&session, psprintf(CLONE_TAGS_QUERY, standby->node_id), COMMAND_TIMEOUT_S) &&
	clone_standby_is_near(guc_tags, client_value(&session, 0));

	(void) client_close(&session);
	return is_near;
}

bool
rejoin_source_is_near(const RejoinSource *standby, const RejoinSource *primary)
{
	const char *position = psprintf("%X/%X", LSN_FORMAT_ARGS(primary->position.lsn));
	const char *query = psprintf(CLONE_VOUCH_QUERY, position, standby->node_id);
	Client		session;
	bool		is_vouched = false;

	if (!clone_standby_is_near(guc_tags, guc_tags))
		return false;
	session = open_session(primary, false);
	if (ask(&session, query, COMMAND_TIMEOUT_S) && client_value(&session, 0)[0] != '\0' && is_in_own_zone(standby))
	{
		for (int waited_ms = 0; waited_ms < CLONE_STANDBY_WAIT_MS; waited_ms += CLONE_STANDBY_LOOK_MS)
		{
			is_vouched = ask(&session, query, COMMAND_TIMEOUT_S) && client_value(&session, 0)[0] == 't';
			if (is_vouched || session.error != NULL)
				break;
			pg_usleep(CLONE_STANDBY_LOOK_MS * 1000L);
		}
	}
	(void) client_close(&session);
	return is_vouched;
}

Client
rejoin_source_watch(const RejoinSource *primary)
{
	return open_session(primary, false);
}

bool
rejoin_source_is_alive(Client *session)
{
	return ask(session, "SELECT pg_is_in_recovery()", COMMAND_TIMEOUT_S) && client_value(session, 0)[0] == 'f';
}

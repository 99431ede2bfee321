/*-------------------------------------------------------------------------
 *
 * routes.c
 *		Maps each path of the HTTP endpoint to its response.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <math.h>

#include "failover/fit/collations.h"
#include "failover/restart/contact.h"
#include "guc_values.h"
#include "http/documents.h"
#include "http/metrics.h"
#include "http/routes.h"
#include "shared/shared_state.h"
#include "sql/sql_readiness.h"

#define CODE_YES			200
#define CODE_NO				503

#define TYPE_JSON			"application/json"
#define TYPE_METRICS		"text/plain; version=0.0.4; charset=utf-8"

/*
 * The lag up to which /readiness succeeds by default.  It is the default of Patroni's
 * maximum_lag_on_failover.
 */
#define READY_LAG_BYTES		(1024 * 1024)

/*
 * One path: "holds" decides between status 200 and 503, and "write" produces the body, if there is
 * one.  A path without a body is a probe, which any client may ask.
 */
typedef struct Route
{
	const char *path;			/* without slashes around it */
	bool		(*holds) (const NodeStatus *status, const HttpRequest *request);
	void		(*write) (StringInfo out, const NodeStatus *status);
} Route;

/* ----------
 * The query
 * ----------
 */

/*
 * Handles a parameter tag_NAME=value: sets request->lacks_tag unless this node has that tag with
 * that value in pg_leader.tags.  Only the first parameter for each tag counts.
 */
static void
test_tag(HttpRequest *request, const char *name, const char *value)
{
	Tags		tags;
	int			i = 0;

	(void) tags_parse(guc_tags, &tags);
	while (i < tags.count && strcmp(tags.names[i], name) != 0)
		i++;
	if ((request->tested_tags & (1U << i)) == 0 && (i == tags.count || strcmp(tags.values[i], value) != 0))
		request->lacks_tag = true;
	request->tested_tags |= 1U << i;
}

/*
 * Records one parameter of the query string in the request.  As in Patroni, a parameter with an empty
 * value is ignored, and the first of several with the same name counts.
 */
void
routes_add_parameter(HttpRequest *request, const char *name, const char *value)
{
	if (value == NULL || value[0] == '\0')
		return;
	if (strcmp(name, "lag") == 0 && request->lag == NULL)
		request->lag = value;
	else if (strcmp(name, "mode") == 0 && request->mode == NULL)
		request->mode = value;
	else if (strcmp(name, "verdict") == 0 && request->verdict == NULL)
		request->verdict = value;
	else if (strcmp(name, "replication_state") == 0 && request->replication_state == NULL)
		request->replication_state = value;
	else if (strncmp(name, "tag_", strlen("tag_")) == 0)
		test_tag(request, name + strlen("tag_"), value);
}

static bool
is_given_as(const char *value, const char *word)
{
	return value != NULL && strcmp(value, word) == 0;
}

/*
 * Parses the value of the parameter "lag", a number with an optional unit, and returns it in bytes.
 * As in Patroni, a missing or invalid value gives the default, "otherwise".  PostgreSQL's parse_int()
 * is not used because it is limited to 2 GB.
 */
static double
read_lag(const char *value, double otherwise)
{
	static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
	char	   *unit;
	size_t		length;
	double		number;

	if (value == NULL)
		return otherwise;
	number = strtod(value, &unit);
	if (unit == value || isnan(number))
		return otherwise;
	unit += strspn(unit, " ");
	length = strcspn(unit, " ");
	if (length == 0)
		return number;
	for (int i = 0; i < lengthof(units); i++, number *= 1024)
	{
		if (length == strlen(units[i]) && pg_strncasecmp(unit, units[i], length) == 0)
			return number;
	}
	return otherwise;
}

/*
 * Returns the bytes of WAL by which this standby's replay lags.  During an election, there is no
 * leader to compare with, so the lag is what the standby has received but not replayed.
 */
static uint64
replay_lag(const NodeStatus *status)
{
	return Max(status->standby.lag, status->replay_backlog);
}

/* ----------
 * The conditions
 * ----------
 */

static bool
always(const NodeStatus *status, const HttpRequest *request)
{
	return true;
}

static bool
never(const NodeStatus *status, const HttpRequest *request)
{
	return false;
}

static bool
is_primary(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_primary;
}

static bool
is_leader(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_leader;
}

static bool
is_replica(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_replica && !collations_differ() && !request->lacks_tag &&
		!is_given_as(tags_get(&status->tags, TAG_NOLOADBALANCE), "true") &&
		(double) replay_lag(status) <= read_lag(request->lag, INFINITY) &&
		(request->replication_state == NULL ||
		 (status->is_streaming && is_given_as(request->replication_state, "streaming")));
}

static bool
is_sync(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_sync && is_replica(status, request);
}

static bool
is_quorum(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_quorum && is_replica(status, request);
}

static bool
is_async(const NodeStatus *status, const HttpRequest *request)
{
	return !status->is_quorum && is_replica(status, request);
}

/*
 * Returns whether this node is the primary, for the /read-only paths.  A standby that is being
 * promoted counts too, because its sessions go on through the promotion.  The node must also have
 * the tags that the request asks for.
 */
static bool
is_readable_primary(const NodeStatus *status, const HttpRequest *request)
{
	return (status->is_primary || (status->is_promoting && !collations_differ())) && !request->lacks_tag;
}

static bool
is_read_only(const NodeStatus *status, const HttpRequest *request)
{
	return is_readable_primary(status, request) || is_replica(status, request);
}

static bool
is_read_only_sync(const NodeStatus *status, const HttpRequest *request)
{
	return is_readable_primary(status, request) || is_sync(status, request);
}

static bool
is_read_only_quorum(const NodeStatus *status, const HttpRequest *request)
{
	return is_readable_primary(status, request) || is_quorum(status, request);
}

static bool
is_healthy(const NodeStatus *status, const HttpRequest *request)
{
	return status->is_running && !request->lacks_tag;
}

/*
 * The condition of /liveness, whose failure makes an orchestrator restart the server.  It fails
 * only if the running ticker, the worker that runs the elections, has published its state and then
 * stopped renewing it.  A restart cures a ticker that hangs, but not one that is waiting for
 * something in order to start.
 */
static bool
is_alive(const NodeStatus *status, const HttpRequest *request)
{
	return status->published == NULL || status->is_live || !status->published->valid ||
		(uint32) status->published->ticker_pid != shared_state_worker_pid(WORKER_TICKER);
}

/*
 * Returns whether the cluster can count on this node: it runs, is in touch with the other nodes, and
 * either follows the leader now ("follows"), or lacks one only because a failover is under way.
 */
static bool
can_be_counted_on(const NodeStatus *status, bool follows)
{
	return status->is_running && status->is_live && contact_is_known() &&
		(follows || contact_awaits_failover(status->published));
}

/* The condition of /readiness. */
static bool
is_ready(const NodeStatus *status, const HttpRequest *request)
{
	uint64		lag = replay_lag(status);
	bool		ignores_verdict = is_given_as(request->verdict, "ignore");

	if (guc_witness && !ignores_verdict)
		return can_be_counted_on(status, status->leader_id != RAFT_NO_NODE);
	if (!guc_failover)
		return status->is_running && status->leader_id != RAFT_NO_NODE;

	/*
	 * The leader is ready even before it accepts writes, because it needs its
	 * standbys for that, and they may reach it only through a service that
	 * routes to ready nodes, as in Kubernetes.
	 */
	if (status->is_leader)
		return true;
	if (is_given_as(request->mode, "write"))
		lag -= status->replay_backlog;
	if ((double) lag > read_lag(request->lag, READY_LAG_BYTES))
		return false;
	if (ignores_verdict)
		return status->is_replica;
	return can_be_counted_on(status, status->is_replica) && sql_readiness_is_sound(status->published);
}

static bool
knows_cluster(const NodeStatus *status, const HttpRequest *request)
{
	return status->published != NULL;
}

/* ----------
 * The paths
 * ----------
 */

static const Route routes[] = {
	{"", is_primary, documents_node},
	{"primary", is_primary, documents_node},
	{"master", is_primary, documents_node},
	{"read-write", is_primary, documents_node},
	{"leader", is_leader, documents_node},
	{"replica", is_replica, documents_node},
	{"sync", is_sync, documents_node},
	{"synchronous", is_sync, documents_node},
	{"quorum", is_quorum, documents_node},
	{"async", is_async, documents_node},
	{"asynchronous", is_async, documents_node},
	{"read-only", is_read_only, documents_node},
	{"read-only-sync", is_read_only_sync, documents_node},
	{"read-only-synchronous", is_read_only_sync, documents_node},
	{"read-only-quorum", is_read_only_quorum, documents_node},
	{"health", is_healthy, documents_node},
	{"liveness", is_alive, NULL},
	{"readiness", is_ready, NULL},
	{"patroni", always, documents_node},
	{"cluster", knows_cluster, documents_cluster},
	{"metrics", always, metrics_write}
};

/*
 * The route for any other path.  Patroni answers those with 503, which is also right for
 * /standby-leader.
 */
static const Route other_route = {NULL, never, documents_node};

static const Route *
find_route(const char *path)
{
	size_t		length;

	path += strspn(path, "/");
	for (length = strlen(path); length > 0 && path[length - 1] == '/'; length--)
		;
	for (int i = 0; i < lengthof(routes); i++)
	{
		if (strlen(routes[i].path) == length && strncmp(routes[i].path, path, length) == 0)
			return &routes[i];
	}
	return &other_route;
}

bool
routes_is_probe(const char *path)
{
	return find_route(path)->write == NULL;
}

void
routes_answer(const HttpRequest *request, HttpAnswer *answer)
{
	const Route *route = find_route(request->path);
	NodeStatus	status;

	node_status_read(&status);
	initStringInfo(&answer->body);
	answer->content_type = route->write == NULL ? NULL :
		route->write == metrics_write ? TYPE_METRICS : TYPE_JSON;
	if (request->wants_body && route->write != NULL)
		route->write(&answer->body, &status);

	/*
	 * Check the leader's lease again.  Writing the body takes locks, and so
	 * may take long, and a positive status must not be sent after the lease
	 * has run out.
	 */
	status.is_primary = status.is_primary && lifecycle_write_status() == WRITES_TAKEN;
	status.is_leader = status.is_leader && lease_cell_valid_term(&shared_state->lease, NULL) != 0;
	answer->code = route->holds(&status, request) ? CODE_YES : CODE_NO;
}

/*-------------------------------------------------------------------------
 *
 * tls_change.c
 *		Changes how the nodes use TLS, although they get their new options one at a time.
 *
 * The first node that demanded TLS could not follow a primary that has none
 * yet, and the rolling update would be stuck.  So a node presents its
 * certificate at once, but keeps its previous sslmode until the primary
 * accepts a login with the new mode, and no running node accepts only the
 * previous one.  The node thus never accepts less than it did before.
 * Meanwhile AWAITED_SSLMODE_SETTING is set, which the server reports as a
 * finding, and a child of "run" polls the nodes.  The same applies to a change
 * to "disable", which the other nodes may still reject.
 *
 * A node that is created or joins with the options gets no such delay.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/cluster/roster.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/run/run.h"
#include "bin/server/access.h"
#include "bin/server/node_secrets.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/tls.h"

#define ROUND_US			2000000L
#define REMINDER_ROUNDS		30

#define STATUS_QUERY \
"SELECT " CTL_IS_PROMOTED ", current_setting('pg_leader.witness') = 'on' AS is_witness FROM pg_leader_status AS s"

static const char *
sslmode_of(const char *tls)
{
	const char *sslmode = ctl_conninfo_get(tls, "sslmode");

	return sslmode[0] != '\0' ? sslmode : "prefer";
}

/* Returns the TLS parameters of the configured primary_conninfo, as a connection string. */
static const char *
configured_tls(const CtlEditor *editor)
{
	return ctl_tls_override("", ctl_editor_get(editor, "primary_conninfo", ""));
}

/*
 * Returns the TLS parameters that the options give.  The --ssl* options
 * override --set primary_conninfo.
 */
static const char *
given_tls(const CtlLocalOptions *options)
{
	const CtlSetup setup = {.options = options};
	const char *conninfo = ctl_setup_given(&setup, "primary_conninfo");

	return ctl_tls_override(conninfo ? conninfo : "", options->tls);
}

bool
ctl_tls_change_is_awaited(const Run *run)
{
	return ctl_editor_get(ctl_local_editor(run->local), AWAITED_SSLMODE_SETTING, NULL) != NULL;
}

/* ----------
 * Asking the nodes
 * ----------
 */

/* Logs in at all nodes with these TLS parameters, and returns the roster with their answers to STATUS_QUERY. */
static const Ctl *
ask(const Run *run, const char *tls)
{
	const char *login = psprintf("%s user=" NODE_ROLE " dbname=postgres", ctl_tls_login(run->local, tls));
	Ctl		   *roster = ctl_roster_make(connstr_add(login, "password", ctl_node_secrets_read(run->local)->password),
										 ctl_roster_default_limit_us());

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
		(void) ctl_roster_node(roster, node->host, node->port);
	ctl_roster_ask(roster, STATUS_QUERY, NULL, NULL);
	ctl_roster_end(roster);
	return roster;
}

/*
 * Returns the reason why this node cannot change its connections to other
 * nodes from libpq's TLS parameters "present" to "wanted" yet, or NULL if it
 * can.  The primary must accept "wanted", and no node may accept only
 * "present", except for a witness, which needs no certificate.
 */
static const char *
find_obstacle(const Run *run, const char *present, const char *wanted)
{
	const Ctl  *with_wanted = ask(run, wanted);
	const Ctl  *with_present = NULL;
	bool		has_primary = false;

	for (int i = 0; i < with_wanted->count; i++)
	{
		const CtlNode *node = &with_wanted->nodes[i];

		has_primary |= ctl_sql_is(node->result, "is_promoted");
		if (node->state == CTL_ANSWERED)
			continue;
		if (!with_present)
			with_present = ask(run, present);
		if (with_present->nodes[i].state == CTL_ANSWERED && !ctl_sql_is(with_present->nodes[i].result, "is_witness"))
			return ctl_roster_error(node);
	}
	return has_primary ? NULL : "No primary has answered.";
}

static void
report_obstacle(const char *present, const char *wanted, const char *obstacle)
{
	pg_log_warning("this node uses sslmode \"%s\" until all running nodes accept \"%s\"",
				   sslmode_of(present), sslmode_of(wanted));
	pg_log_warning_detail("%s", obstacle);
}

/* ----------
 * The files
 * ----------
 */

/*
 * Plans to write the TLS parameters "tls" into primary_conninfo, and into the
 * join file, which has the login data for new nodes.  "awaited" has the
 * parameters to change to once the other nodes accept them; their sslmode
 * goes into AWAITED_SSLMODE_SETTING, which is unset if "awaited" is NULL.
 * Also puts the sslmode of "tls" into run->options, so that a later plan for
 * pg_hba.conf follows it.
 */
static void
plan_parameters(Run *run, CtlSetup *setup, const char *tls, const char *awaited)
{
	CtlEditor  *editor = ctl_local_editor(setup->local);
	const char *others = ctl_conninfo_select(ctl_editor_get(editor, "primary_conninfo", ""), ctl_tls_keywords, false);

	if (strcmp(configured_tls(editor), tls) != 0)
		ctl_editor_set(editor, "primary_conninfo", psprintf("%s%s%s", others, tls[0] != '\0' ? " " : "", tls));
	if (awaited)
		ctl_editor_set(editor, AWAITED_SSLMODE_SETTING, sslmode_of(awaited));
	else
		ctl_editor_unset(editor, AWAITED_SSLMODE_SETTING);
	ctl_editor_save(editor);
	setup->file->tls = tls;
	ctl_setup_plan_secrets(setup);
	run->options.tls = connstr_add(run->options.tls, "sslmode", sslmode_of(tls));
}

/*
 * For a change of libpq's TLS parameters from "former" to "wanted", returns
 * the parameters to use until all nodes accept "wanted", or NULL if "wanted"
 * can be used at once.
 */
static const char *
choose_interim(const char *former, const char *wanted)
{
	static const char *const authority[] = {"sslrootcert", NULL};

	if (!ctl_tls_demands(wanted, "allow") && ctl_tls_demands(former, "allow"))
		return ctl_tls_settle_binding("sslmode='prefer'", ctl_tls_is_bound(former));
	if (!ctl_tls_demands(wanted, "require") || ctl_tls_demands(former, sslmode_of(wanted)))
		return NULL;

	/*
	 * Leave out a new sslrootcert for now, since with one, libpq verifies
	 * certificates in any mode.
	 */
	if (ctl_conninfo_get(former, "sslrootcert")[0] == '\0')
		wanted = ctl_conninfo_select(wanted, authority, false);
	return ctl_tls_override(wanted, connstr_add("", "sslmode", sslmode_of(former)));
}

void
ctl_tls_change_plan(Run *run, CtlSetup *setup, const CtlLocalOptions *all, const CtlEditor *before, bool has_changed)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const char *given = given_tls(all);
	const char *wanted = ctl_tls_override(configured_tls(editor), given);
	bool		has_ssl = ctl_editor_get_boolean(editor, "ssl", false);
	const char *interim;
	const char *obstacle;

	if (!has_changed && !ctl_tls_change_is_awaited(run))
	{
		ctl_setup_verify(setup, NULL);
		return;
	}

	/*
	 * If ssl is off on a node with data whose configured sslmode is "require"
	 * or stricter, use only the TLS parameters of the command line, unless
	 * that gives an sslmode.  The configured ones may have come from the
	 * primary, or from an earlier command line, since version 0.4 kept them
	 * when their option was removed.
	 */
	if (!has_ssl && !setup->is_witness && ctl_conninfo_get(given, "sslmode")[0] == '\0' &&
		ctl_tls_demands(wanted, "require"))
		wanted = given;
	wanted = ctl_tls_settle_binding(wanted, ctl_tls_is_bound(configured_tls(before)));
	run->options.tls = given;
	plan_parameters(run, setup, wanted, NULL);
	ctl_setup_verify(setup, NULL);

	interim = choose_interim(configured_tls(before), wanted);
	if (interim && (obstacle = find_obstacle(run, interim, wanted)) != NULL)
	{
		report_obstacle(interim, wanted, obstacle);
		plan_parameters(run, setup, interim, wanted);
		(void) ctl_access_plan(setup->local, setup->file, setup->options);
	}
	else if (strcmp(sslmode_of(configured_tls(before)), sslmode_of(wanted)) != 0)
		ctl_say("this node now uses sslmode \"%s\"", sslmode_of(wanted));
}

/* ----------
 * While the server runs
 * ----------
 */

/*
 * Switches to the sslmode of the command-line options, and reloads the
 * server, if the other nodes accept that mode now.  Returns whether it did.
 * The resulting configuration was verified before the server started.
 * AWAITED_SSLMODE_SETTING, which says that such a switch is pending, is
 * removed last, so that an interrupted attempt is repeated.
 */
static bool
try_to_finish(Run *run, bool reports)
{
	const char *present = configured_tls(ctl_local_editor(run->local));
	const char *wanted = ctl_tls_settle_binding(ctl_tls_override(present, given_tls(&run->options)), false);
	const char *obstacle = ctl_postmaster_is_running(run->local) ? find_obstacle(run, present, wanted) :
	"The server does not run.";
	CtlSetup   *setup;

	if (obstacle && reports)
		report_obstacle(present, wanted, obstacle);
	if (obstacle)
		return false;
	setup = ctl_run_volume_begin_update(run);
	plan_parameters(run, setup, wanted, wanted);
	(void) ctl_access_plan(setup->local, setup->file, setup->options);
	ctl_plan_next_stage();
	plan_parameters(run, setup, wanted, NULL);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	ctl_postmaster_reload(setup->local);
	ctl_say("this node now uses sslmode \"%s\"", sslmode_of(wanted));
	return true;
}

/*
 * Keeps trying to switch to a new sslmode, which had to wait for the other
 * nodes to accept it, until that succeeds.  Each attempt runs in a child of
 * its own, because it frees no memory, and exits at any error.
 */
void
ctl_tls_change_await(Run *run)
{
	int			status = -1;

	/*
	 * Ignore SIGHUP, which may be sent to the whole process group to reload
	 * the server.
	 */
	(void) signal(SIGHUP, SIG_IGN);
	for (int round = 1; status != 0; round++)
	{
		pid_t		child;

		ctl_clock_pause(ROUND_US);
		if ((child = ctl_child_fork(SIGKILL)) == 0)
			exit(try_to_finish(run, round % REMINDER_ROUNDS == 0) ? EXIT_SUCCESS : EXIT_FAILURE);
		if (child > 0)
			(void) waitpid(child, &status, 0);
	}
}

/*-------------------------------------------------------------------------
 *
 * options.c
 *		Brings the configuration into line with the options of "run", at each start.
 *
 * Only the options that have changed are applied.  So no check stands between a crash and the
 * recovery from it, and what "config" has set since then stays.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/node/files.h"
#include "bin/node/http_address.h"
#include "bin/node/plan.h"
#include "bin/node/steps.h"
#include "bin/run/run.h"

/* A line for each, after an empty one.  Of several values of a setting, the last counts. */
static char *
describe_options(const CtlLocalOptions *options)
{
	const CtlSetup setup = {.options = options};
	char	   *text = psprintf("\n--http-address %s\n--tls %s\n", options->http_address ? options->http_address : "", options->tls);

	for (const SimpleStringListCell *cell = options->settings.head; cell; cell = cell->next)
	{
		if (ctl_setup_given(&setup, pnstrdup(cell->val, strcspn(cell->val, "="))) == strchr(cell->val, '=') + 1)
			text = psprintf("%s%s\n", text, cell->val);
	}
	return text;
}

/* The settings that only the first of two such texts has. */
static SimpleStringList
subtract(const char *options, const char *others)
{
	SimpleStringList settings = {0};

	for (char *rest = pg_strdup(options); rest;)
	{
		const char *line = strsep(&rest, "\n");

		if (line[0] != '-' && strchr(line, '=') && !strstr(others, psprintf("\n%s\n", line)))
			simple_string_list_append(&settings, line);
	}
	return settings;
}

/* The node would not work with PostgreSQL's defaults for some. */
static const char *
drop_if_given(const char *name, const char *value, void *settings)
{
	static const char *const needed[] = {
		"shared_preload_libraries", "max_worker_processes", "listen_addresses", "primary_conninfo", "wal_log_hints",
		"pg_leader.cluster_name", "pg_leader.failover", "pg_leader.witness", "pg_leader.node_id",
		"pg_leader.secret_file", "pg_leader.state_directory", NULL
	};

	return simple_string_list_member(settings, psprintf("%s=%s", name, value)) && !ctl_is_listed(name, needed) ? NULL : value;
}

void
ctl_run_options_apply(Run *run)
{
	static const char *const files[] = {"postgresql.conf", OWN_CONFIG_FILE, "postgresql.auto.conf"};
	const char *path = ctl_local_node_file(run->local, RUN_OPTIONS_FILE);
	const char *wanted = describe_options(&run->options);
	char	   *former = ctl_file_read(path, NULL);
	SimpleStringList dropped = subtract(former ? former : "", wanted);
	CtlSetup   *setup;

	if (former && strcmp(former, wanted) == 0)
		return;
	if (ctl_file_exists(ctl_local_data_file(run->local, REJOIN_PLAN_FILE)))
	{
		pg_log_warning("the changed options take effect at the next start, as the server has to finish a rejoin");
		return;
	}
	run->options.settings = subtract(wanted, former ? former : "");
	setup = ctl_setup_begin(run->ctl);
	ctl_local_find_programs(setup->local, setup->local->version);
	setup->file = ctl_setup_read_secrets(setup->local);
	if (!setup->file->secret || !setup->file->password)
		pg_fatal("node directory \"%s\" lacks the secret or the password", setup->local->node_directory);
	setup->host = run->self->host;
	setup->pg_port = run->self->port;
	setup->udp_port = ctl_setup_configured_port(setup->local);
	setup->is_witness = ctl_editor_get_boolean(ctl_local_editor(setup->local), "pg_leader.witness", false);
	for (size_t i = 0; dropped.head && i < lengthof(files); i++)
	{
		const char *file = ctl_local_data_file(setup->local, files[i]);

		if (ctl_plan_exists(file))
			ctl_plan_write(file, ctl_editor_rewrite(ctl_plan_read(file, NULL), drop_if_given, &dropped));
	}
	ctl_setup_check_cluster_name(setup, setup->file->cluster_name);
	ctl_http_choose_address(setup, NULL);
	ctl_setup_update(setup);
	ctl_setup_verify(setup, NULL);
	ctl_plan_apply(NULL);
	ctl_file_write_bytes(path, wanted, strlen(wanted), S_IRUSR | S_IWUSR);
	ctl_steps_keep();
}

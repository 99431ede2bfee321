/*-------------------------------------------------------------------------
 *
 * server_fixture.h
 *		Stand-ins for the local server and its programs.
 *
 * The server runs while it has a postmaster.pid, unless the fact "crashed" holds.  A program that defines
 * REAL_LOCAL_SERVER finds and stops it as the product does.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SERVER_FIXTURE_H
#define SERVER_FIXTURE_H

#include "bin/server/container.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"
#include "bin/server/trial.h"
#include "common/start_lock.h"
#include "host_steps.h"

#ifndef REAL_LOCAL_SERVER
CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	local->data_directory = on_host("data");
	local->config_directory = on_host(fact("configuration directory", "data"));
	local->node_directory = on_host(fact("node directory", "node"));
	if (ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)))
		local->configured_node_directory = local->node_directory;
	local->log_file = ctl_local_node_file(local, "server.log");
	local->has_copied_configuration = holds("copied configuration");
	local->version = PG_MAJORVERSION_NUM - holds("older version");
	local->cluster = holds("Debian") ? "main" : NULL;
	return local;
}

void
ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options)
{
}
#endif

/* A program that defines REAL_TRIAL also finds the server's programs and options as the product does. */
#ifndef REAL_TRIAL
void
ctl_installation_find(CtlLocal *local, int version)
{
}

char *
ctl_installation_program(const CtlLocal *local, const char *name)
{
	return pg_strdup(name);
}

/* Each line of the output is a fact.  A read is the event "control file", which is not printed. */
bool
ctl_installation_run_controldata(const CtlLocal *local, char **output)
{
	static const char *const labels[] = {
		"Database system identifier", "Catalog version number", "Database cluster state", "Bytes per WAL segment",
		"Data page checksum version", "Latest checkpoint location", "Latest checkpoint's TimeLineID",
		"Latest checkpoint's REDO WAL file", "Latest checkpoint's NextOID", "Minimum recovery ending location",
		"Min recovery ending loc's timeline", "max_connections setting", "max_worker_processes setting",
		"max_wal_senders setting", "max_prepared_xacts setting", "max_locks_per_xact setting",
		"Time of latest checkpoint"
	};

	*output = pg_strdup(holds("damaged control file") ? "WARNING: Calculated CRC checksum does not match" : "");
	for (int i = 0; i < lengthof(labels); i++)
		*output = psprintf("%s\nOther %s: x\n%s:  %s", *output, labels[i], labels[i],
						   fact(labels[i], strstr(labels[i], "location") ? "0/0" : "0"));
	take_steps_at("control file");
	return true;
}

void
ctl_start_options_read(CtlLocal *local)
{
}

void
ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings)
{
	event("trial");
	if (holds("trial fails"))
		pg_fatal("the server would not start");
}

void
ctl_trial_end(void)
{
}
#endif

#ifndef REAL_LOCAL_SERVER
bool
ctl_container_ends_with_server(const char *node_directory, pid_t postmaster)
{
	return holds("in a container");
}

bool
ctl_postmaster_is_running(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, "postmaster.pid")) && !holds("crashed");
}

bool
ctl_postmaster_is_starting(const CtlLocal *local)
{
	return holds("starting");
}

void
ctl_postmaster_reload(const CtlLocal *local)
{
}

/* The event "hold" is a stop after which nobody else can start the server. */
void
ctl_postmaster_stop(const CtlLocal *local)
{
	ctl_file_remove(ctl_local_data_file(local, "postmaster.pid"));
	read_faults_paused++;
	event(start_lock_is_taken(local->data_directory) ? "hold" : "stop");
	read_faults_paused--;
}

void
ctl_postmaster_start(const CtlLocal *local)
{
	static bool has_failed = false;

	event("start");
	puts(ctl_identity_node_id(local) >= 0 ? "as a node" : "as a plain server");
	if (holds("trace options") && local->is_private)
		printf("<private %s>\n", local->start_options.tail->val);
	if (holds("start fails") && !has_failed)
	{
		has_failed = true;
		pg_fatal("could not start the server");
	}
	take_step(RUNNING);
}

void
ctl_postmaster_start_member(const CtlLocal *local, bool dry_run)
{
	if (!dry_run && holds("trace start of member"))
		event("start");
}
#endif

#endif							/* SERVER_FIXTURE_H */

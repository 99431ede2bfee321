/*-------------------------------------------------------------------------
 *
 * fitness.c
 *		Lets each listed host show that it could clone a database in use, before "setup" restarts that.
 *
 * The needs are a text without blanks: "VERSION,SEGMENT_BYTES", and then ",OID:BYTES:PATH" for the data directory
 * and for each tablespace outside it.  The data directory has OID 0, and the PATH to which its pg_wal leads, if any.
 * A path is in hexadecimal.  SEGMENT_BYTES is 0 if the room is not to be checked.
 *
 * If the standbys' answers show that the nodes will verify each other, the needs are sent once more, followed by
 * ";TLS;CERTIFICATE" in hexadecimal: the parameters for that, and the creator's ssl_cert_file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/join/commands.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "bin/setup/fitness.h"
#include "pqexpbuffer.h"

/* The server sends a base backup in the tar format, which limits the target of a link to this length. */
#define LINK_MAX_BYTES	99

typedef struct Needs
{
	int			version;
	CtlCloneSource source;
	CloneSizes	sizes;
	const char *tls;			/* NULL unless the nodes will verify */
	const char *certificate;
} Needs;

/* While a host makes its checks: its run, and the ID of its process, which its children do not have. */
static const Run *checking_run = NULL;
static pid_t checking_pid = 0;

/* Returns pg_leader.clone_check_room as --set or this host's files have it. */
static bool
checks_room(const Run *run)
{
	const char *name = "pg_leader.clone_check_room";
	CtlEditor  *unsaved = ctl_local_editor(run->local);

	if (ctl_setup_given(run->setup, name))
		ctl_editor_set(unsaved, name, ctl_setup_given(run->setup, name));
	return ctl_editor_get_boolean(unsaved, name, true);
}

/* Fails if this host lacks a file that the standbys' demands name.  "tls" has the paths that it will use for those. */
static void
check_verifying_files(const char *demanded, const char *tls)
{
	for (const char *const *keyword = ctl_tls_parameters; *keyword; keyword++)
	{
		const char *path = ctl_conninfo_get(tls, *keyword);

		/* libpq would silently go on without a revocation list. */
		if (connstr_value(demanded, *keyword) && is_absolute_path(path) && !ctl_file_is_readable(path))
			ctl_fail(psprintf("the standbys verify certificates, but this host cannot read file \"%s\"", path),
					 "As a node, it has to verify them too.", ctl_hint(HINT_COPY_FILE_OF_STANDBYS));
	}
}

/* ----------
 * The creator
 * ----------
 */

static void
append_part(PQExpBuffer text, Oid oid, const char *path, const CloneSizes *sizes)
{
	uint64		bytes = 0;

	for (int i = 0; i < sizes->count; i++)
	{
		if (sizes->items[i].oid == oid)
			bytes = sizes->items[i].bytes;
	}
	appendPQExpBuffer(text, ",%u:" UINT64_FORMAT ":%s", oid, bytes, path ? ctl_hex_encode(path, strlen(path)) : "");
}

const char *
ctl_fitness_describe_needs(const Run *run)
{
	const CtlLocal *local = run->local;
	const char *links = ctl_local_data_file(local, "pg_tblspc");
	PQExpBuffer text = createPQExpBuffer();
	CloneSizes	sizes = {0};

	if (checks_room(run) && ctl_postmaster_is_running(local))
	{
		PGconn	   *connection = ctl_superuser_connect(local);

		sizes = ctl_room_ask_sizes(connection);
		PQfinish(connection);
	}
	appendPQExpBuffer(text, "%d," UINT64_FORMAT, local->version, sizes.segment_bytes);
	append_part(text, InvalidOid, ctl_file_read_link(ctl_local_data_file(local, "pg_wal")), &sizes);
	for (char **name = ctl_directory_list(links); *name; name++)
	{
		const char *path = ctl_file_read_link(ctl_path(links, *name));

		if (path && atooid(*name) != InvalidOid)
			append_part(text, atooid(*name), path, &sizes);
	}
	return text->data;
}

/*
 * Fails if the others would not accept this server's certificate for its listed name.  The remedy may be another list,
 * for which a pledge would not hold.  A certificate that an option names is tried only with the new configuration.
 */
static void
try_own_certificate(const Run *run, const char *tls)
{
	if (!ctl_editor_get_boolean(ctl_local_editor(run->local), "ssl", false) ||
		ctl_setup_given(run->setup, "ssl_cert_file"))
		return;
	ctl_trial_tls(run->local, run->self->host, tls);
	ctl_trial_end();
}

/* Has all hosts check their needs again, now with those of the verification. */
static void
add_verification(Run *run, const char *tls)
{
	const CtlLocal *local = run->local;
	const char *given = ctl_setup_given(run->setup, "ssl_cert_file");
	const char *path = ctl_tls_path("ssl_cert_file",
									given ? given : ctl_editor_get(ctl_local_editor(local), "ssl_cert_file", NULL),
									local->data_directory);
	const char *below = path ? ctl_path_below(local->data_directory, path) : NULL;
	const char *certificate = below ? below : path ? path : "";

	run->needs.text = psprintf("%s;%s;%s", run->needs.text, ctl_hex_encode(tls, strlen(tls)),
							   ctl_hex_encode(certificate, strlen(certificate)));
	run->needs.id = ctl_hex_random();
	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
		node->fitness = FITNESS_UNKNOWN;
}

void
ctl_fitness_adopt_tls(Run *run, CtlSetup *setup)
{
	const char *demanded = "";

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node != run->self && node->tls)
			demanded = ctl_tls_merge(demanded, node->tls);
	}
	setup->tls_of_standbys = NULL;
	if (demanded[0] == '\0' || ctl_tls_names_lax_mode(ctl_setup_given_tls(setup)))
		return;
	setup->tls_of_standbys = demanded;
	ctl_setup_choose_tls(setup, NULL);
	check_verifying_files(demanded, ctl_setup_tls(setup));
	if (strchr(run->needs.text, ';'))
		return;
	try_own_certificate(run, ctl_setup_tls(setup));
	add_verification(run, demanded);
}

const char *
ctl_fitness_list(const Run *run, RunFitness fitness)
{
	const char *list = NULL;

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node != run->self && node->fitness == fitness)
			list = list ? psprintf("%s, %s", list, node->name) : node->name;
	}
	return list;
}

/* ----------
 * The other hosts
 * ----------
 */

static const char *
decode(const char *hexadecimal, const char *sender)
{
	size_t		length;
	const char *text = hexadecimal ? ctl_hex_decode(hexadecimal, &length) : NULL;

	if (!text)
		pg_fatal("could not understand what %s reports of its database", sender);
	return text;
}

static Needs
parse_needs(const char *text, const char *sender)
{
	char	   *verification = pg_strdup(text);
	char	   *rest = strsep(&verification, ";");
	CloneSize  *items = pg_malloc((strlen(text) + 1) * sizeof(CloneSize));
	Needs		needs = {.source.name = sender,.sizes.items = items};

	if (verification)
	{
		needs.tls = decode(strsep(&verification, ";"), sender);
		needs.certificate = decode(verification, sender);
	}
	needs.version = (int) strtol(strsep(&rest, ","), NULL, 10);
	needs.sizes.segment_bytes = rest ? strtou64(strsep(&rest, ","), NULL, 10) : 0;
	do
	{
		char	   *part = strsep(&rest, ",");
		const char *oid = strsep(&part, ":");
		const char *bytes = strsep(&part, ":");
		const char *path = decode(part, sender);

		items[needs.sizes.count].oid = atooid(oid);
		items[needs.sizes.count++].bytes = strtou64(bytes, NULL, 10);
		if (atooid(oid) != InvalidOid)
			ctl_room_add_tablespace(&needs.source.places, oid, path);
		else if (path[0] != '\0')
			needs.source.places.wal = path;
	} while (rest);
	return needs;
}

/* Fails as a join would before its first change.  A standby keeps its data, and a witness makes an empty database. */
static void
check_needs(const Run *run, const Needs *needs)
{
	CtlLocal	local = *run->local;
	CtlNewData	data = {.local = &local};
	const CtlClonePlaces *places = &needs->source.places;
	bool		is_standby = run->self->standby_of != 0;

	ctl_join_check_version(&local, needs->version);
	ctl_installation_find(&local, needs->version);
	if (!is_standby && ctl_file_exists(ctl_local_data_file(&local, "PG_VERSION")))
		data.former = ctl_former_data_plan(&local, NULL);
	if (is_standby || strcmp(run->self->role, "witness") == 0)
	{
		ctl_new_data_check_places(&local, &run->options);
		return;
	}
	ctl_say("checking that this host can clone the database of %s", needs->source.name);
	for (int i = 0; i < places->tablespace_count; i++)
	{
		if (strlen(places->tablespaces[i].directory) > LINK_MAX_BYTES)
			ctl_fail(psprintf("the path of tablespace directory \"%s\" is too long for a base backup",
							  places->tablespaces[i].directory),
					 psprintf("On the primary, it may have at most %d bytes.", LINK_MAX_BYTES), NULL);
	}
	ctl_new_data_place_clone(&data, &run->options, &needs->source);
	if (needs->sizes.segment_bytes != 0 && checks_room(run))
		ctl_room_check_sizes(&needs->sizes, &local, &data.layout);
}

/* Returns whether this host has the file that ssl_cert_file would name with that value, which may be NULL. */
static bool
has_certificate(const CtlLocal *local, const char *value)
{
	const char *path = ctl_tls_path("ssl_cert_file", value, local->data_directory);

	return path && ctl_file_exists(path);
}

/*
 * Fails if the nodes will verify each other, and this host lacks the authority, or a certificate at any of the places
 * at which a join looks.  A standby that verifies has an authority of its own.
 */
static void
check_verification(const Run *run, const Needs *needs)
{
	const CtlLocal *local = run->local;
	const char *given = ctl_setup_given(run->setup, "ssl_cert_file");

	if (!needs->tls || ctl_tls_names_lax_mode(ctl_setup_given_tls(run->setup)))
		return;
	if (!run->self->tls || run->self->tls[0] == '\0')
		check_verifying_files(needs->tls, ctl_tls_override(needs->tls, ctl_setup_given_tls(run->setup)));
	if (strcmp(run->self->role, "witness") == 0 || given || has_certificate(local, needs->certificate) ||
		has_certificate(local, ctl_editor_get(ctl_local_editor(local), "ssl_cert_file", NULL)))
		return;
	ctl_fail("the standbys verify certificates, but this host has none", NULL, ctl_hint(HINT_GIVE_CERTIFICATE));
}

/* Records how this host's plain standby verifies its primary, for the answer. */
static void
describe_verification(const Run *run)
{
	const char *tls;

	ctl_setup_check_service(run->setup);
	tls = ctl_setup_verification(run->setup);
	if (strlen(tls) > ROLL_CALL_TLS_BYTES)
		ctl_fail("the parameters for TLS in primary_conninfo are too long to be sent to the primary",
				 psprintf("They may have at most %d bytes.", ROLL_CALL_TLS_BYTES), NULL);
	run->self->tls = tls;
}

/* An exit handler. */
static void
report_unfitness(void)
{
	if (checking_run && checking_pid == getpid())
		ctl_roll_call_tell_fitness(checking_run, false);
}

void
ctl_fitness_answer(Run *run)
{
	RunNeeds   *heard = &run->heard;

	if (!heard->is_asked)
		return;
	heard->is_asked = false;
	if (!heard->is_met)
	{
		const Needs needs = parse_needs(heard->text, heard->sender->name);

		if (checking_pid == 0)
			atexit(report_unfitness);
		checking_pid = getpid();
		checking_run = run;
		check_needs(run, &needs);
		if (run->self->standby_of != 0)
			describe_verification(run);
		check_verification(run, &needs);
		checking_run = NULL;
		heard->is_met = true;
	}
	ctl_roll_call_tell_fitness(run, true);
}

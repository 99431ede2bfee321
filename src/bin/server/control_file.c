/*-------------------------------------------------------------------------
 *
 * control_file.c
 *		Reads the control file of a server of this host, for all commands.
 *
 * The server may be of another major version than this program, so the file is decoded by its own pg_controldata.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>
#include <unistd.h>

#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/server/control_file.h"
#include "bin/server/installation.h"
#include "catalog/pg_control.h"
#include "common/timeline_history.h"

/* How often a wrong checksum is read before it is believed.  A running server may just be writing the file. */
#define CONTROL_READS	5

/* What pg_controldata has printed for a data directory. */
typedef struct ControlListing
{
	const CtlLocal *local;
	char	   *output;
} ControlListing;

static void
refuse_control(const ControlListing *listing, const char *detail)
{
	const CtlLocal *local = listing->local;
	const char *hint = local->control_hint;

	if (!hint && access(ctl_local_data_file(local, CTL_CONTROL_FILE), R_OK) != 0)
		hint = ctl_steps_hint_for_file(errno);
	ctl_fail(psprintf("could not read the control file in \"%s\"", local->data_directory), detail, hint);
}

static char *
listed_text(const ControlListing *listing, const char *label)
{
	const char *wanted = psprintf("\n%s:", label);
	const char *line = strstr(listing->output, wanted);
	const char *value = line ? line + strlen(wanted) : "";

	value += strspn(value, " ");
	if (strcspn(value, "\n") == 0)
		refuse_control(listing, psprintf("pg_controldata does not show \"%s\".", label));
	return pnstrdup(value, strcspn(value, "\n"));
}

static int64
listed_number(const ControlListing *listing, const char *label)
{
	char	   *end;
	int64		number = strtoi64(listed_text(listing, label), &end, 10);

	if (*end != '\0')
		refuse_control(listing, psprintf("\"%s\" is not a number.", label));
	return number;
}

static uint64
listed_location(const ControlListing *listing, const char *label)
{
	const char *text = listed_text(listing, label);
	uint64		location = 0;

	if (!history_take_lsn(&text, &location))
		refuse_control(listing, psprintf("\"%s\" is not a WAL location.", label));
	return location;
}

static int64
listed_checkpoint_time(const ControlListing *listing)
{
	const char *line = strstr(listing->output, "\nTime of latest checkpoint:");
	struct tm	parts = {0};

	return line && strptime(strchr(line, ':'), ": %a %b %d %T %Y", &parts) ? timegm(&parts) : 0;
}

/* pg_controldata only warns of a wrong checksum, and then prints whatever the file holds. */
static ControlListing
list_control(const CtlLocal *local)
{
	ControlListing listing = {.local = local};

	for (int reads = 1;; reads++)
	{
		if (!ctl_installation_run_controldata(local, &listing.output))
			refuse_control(&listing, listing.output);
		if (!strstr(listing.output, "CRC checksum"))
			return listing;
		if (reads == CONTROL_READS)
			refuse_control(&listing, "Its checksum is incorrect.");
	}
}

CtlControl
ctl_control_read(const CtlLocal *local)
{
	const ControlListing listing = list_control(local);
	const CtlControl control = {
		.system_identifier = listed_text(&listing, "Database system identifier"),
		.catalog_version = listed_text(&listing, "Catalog version number"),
		.state = listed_text(&listing, "Database cluster state"),
		.segment_bytes = listed_number(&listing, "Bytes per WAL segment"),
		.checksum_version = listed_number(&listing, "Data page checksum version"),
		.checkpoint = listed_location(&listing, "Latest checkpoint location"),
		.checkpoint_timeline = listed_number(&listing, "Latest checkpoint's TimeLineID"),
		.redo_segment = listed_text(&listing, "Latest checkpoint's REDO WAL file"),
		.next_oid = listed_number(&listing, "Latest checkpoint's NextOID"),
		.checkpoint_s = listed_checkpoint_time(&listing),
		.min_recovery_point = listed_location(&listing, "Minimum recovery ending location"),
		.min_recovery_timeline = listed_number(&listing, "Min recovery ending loc's timeline"),
		.max_connections = listed_number(&listing, "max_connections setting"),
		.max_worker_processes = listed_number(&listing, "max_worker_processes setting"),
		.max_wal_senders = listed_number(&listing, "max_wal_senders setting"),
		.max_prepared_transactions = listed_number(&listing, "max_prepared_xacts setting"),
		.max_locks_per_transaction = listed_number(&listing, "max_locks_per_xact setting")
	};

	return control;
}

uint64
ctl_control_read_unlogged_counter(const CtlLocal *local)
{
	const ControlListing listing = list_control(local);

	return listed_location(&listing, "Fake LSN counter for unlogged rels");
}

char *
ctl_control_read_nonce(const CtlLocal *local)
{
	const ControlListing listing = list_control(local);
	size_t		length = 0;
	char	   *nonce = ctl_hex_decode(listed_text(&listing, "Mock authentication nonce"), &length);

	if (!nonce || length != MOCK_AUTH_NONCE_LEN)
		refuse_control(&listing, "Its nonce is invalid.");
	return nonce;
}

char *
ctl_control_checkpoint_text(const CtlControl *control)
{
	return psprintf("%X/%X", (uint32) (control->checkpoint >> 32), (uint32) control->checkpoint);
}

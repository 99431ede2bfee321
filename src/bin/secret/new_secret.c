/*-------------------------------------------------------------------------
 *
 * new_secret.c
 *		The command "secret", and how its runs on all hosts come to the same new secret.
 *
 * The old secrets may have leaked, so the new one must not follow from them alone.  The first run
 * draws a random number, and stores it in the memo that it leaves at the servers (cluster/run_memo.h).
 * Each run whose file has the same secrets signs that number with them, and the signature is the new
 * secret.  So learning it takes both the old secrets and a login at a server.  The next step of the
 * rotation replaces the memo.
 *
 * A run at a terminal, or on a file that no node of this host uses, simply draws a random secret.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/ticket.h"
#include "bin/lib/clock.h"
#include "bin/lib/hex.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/secret/commands.h"
#include "bin/secret/secret.h"
#include "bin/server/local_node.h"
#include "common/logging.h"
#include "pqexpbuffer.h"

/* How long to wait for each server's answer, and for the runs of this command on other hosts to finish. */
#define ANSWER_LIMIT_US	INT64CONST(5000000)
#define QUEUE_LIMIT_US	INT64CONST(60000000)

/*
 * Fills in *ctl for the cluster whose node on this host uses the secret file, and waits until earlier runs on
 * other hosts have finished (cluster/ticket.h).  Returns this run's place in that queue, its ticket, or NULL if no
 * node of this host uses the file.  Only runs with the same "purpose" see the short text, the payload, that each
 * run leaves for the next.
 */
static CtlTicket *
take_ticket(Ctl *ctl, const char *path, const char *purpose)
{
	static CtlLocalOptions options;
	CtlConnectionArguments arguments = {.is_local = true};
	char	   *error = NULL;

	if (!(ctl->servers = ctl_servers_read(&arguments, &error)))
		return NULL;
	ctl->command = purpose;
	ctl->began_us = ctl_clock_now_us();
	ctl->limit_us = ANSWER_LIMIT_US;
	ctl->quiet = true;
	ctl->local = &options;
	ctl->count = 1;
	ctl->nodes = pg_malloc0(sizeof(CtlNode));
	if (!(options.directory = ctl_local_node_find_user_of(ctl, path)))
		return NULL;
	ctl_local_node_find_members(ctl, ctl_local_node_find(ctl));
	return ctl_ticket_take(ctl, "secret", QUEUE_LIMIT_US, NULL);
}

/*
 * Returns the secret that is to be added to a file which has "secrets" so far; this is a CtlNewSecret.  Runs
 * on several hosts get the same result, as they sign the same random number, which the first run leaves at the
 * servers, with the same old secrets.
 */
static char *
make_secret(const char *path, char *const *secrets, int count)
{
	Ctl			ctl = {0};
	PQExpBuffer key = createPQExpBuffer();
	CtlTicket  *ticket = NULL;
	char	   *secret;

	for (int i = 0; i < count; i++)
		appendPQExpBuffer(key, "%s\n", secrets[i]);
	if (count > 0 && !ctl_run_memo_is_attended())
		ticket = take_ticket(&ctl, path, ctl_hex_sign(key->data, key->len, "purpose of secret add"));
	if (!ticket)
		return ctl_hex_random();
	if (ticket->payload[0] == '\0')
		strlcpy(ticket->payload, ctl_hex_random(), sizeof(ticket->payload));
	secret = ctl_hex_sign(key->data, key->len, psprintf("new secret %s", ticket->payload));

	/*
	 * The random number from which the secret is derived has to be stored at
	 * a majority of the servers.  Only then is a later run that reaches a
	 * majority certain to find it.
	 */
	if (2 * ctl_ticket_end(ticket) <= ctl.member_count)
	{
		pg_log_warning("too few servers could be told of the new secret, so other hosts may add another one");
		pg_log_warning_hint("%s", ctl_hint(HINT_COPY_SECRET));
	}
	return secret;
}

/* The CtlNewSecret of a dry run, which must leave nothing at the servers. */
static char *
make_unused(const char *path, char *const *secrets, int count)
{
	return ctl_hex_random();
}

/*
 * Runs "secret STEP FILE".  After the steps "use" and "drop", it joins the queue in which runs on several
 * hosts wait for each other, and leaves it at once.  That only replaces the memo that the last run has left at
 * the servers, which still has the random number from which "add" has derived the secret.
 */
CtlExit
ctl_commands_secret(Ctl *ctl)
{
	CtlExit		status = ctl_secret_change(ctl->words[0], ctl->words[1], ctl->dry_run ? make_unused : make_secret,
										   ctl->dry_run);
	Ctl			cluster = {0};
	CtlTicket  *ticket = NULL;

	if (status == CTL_YES && !ctl->dry_run && strcmp(ctl->words[0], "add") != 0)
		ticket = take_ticket(&cluster, ctl->words[1], "secret");
	if (ticket)
		(void) ctl_ticket_end(ticket);
	if (status == CTL_YES && ctl->dry_run)
		ctl_say("nothing was changed; without --dry-run, the file would %s",
				ctl_result_has_changed() ? "change" : "stay as it is");
	return status;
}

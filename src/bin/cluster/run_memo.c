/*-------------------------------------------------------------------------
 *
 * run_memo.c
 *		The memo that a run of a command leaves at the servers, for runs of
 *		the same command on other hosts.
 *
 * A memo has the form "ENDED BEGAN PURPOSE LEADER :PAYLOAD HOSTS".  The times are
 * in milliseconds by the clock of the server that holds the memo, so the
 * clocks of the hosts need not agree.  HOSTS has a digest of each host
 * followed by a comma, or is ALL_HOSTS.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <unistd.h>

#include "bin/client/query.h"
#include "bin/cluster/run_memo.h"
#include "bin/lib/clock.h"
#include "common/hashfn.h"

/*
 * How long after the end of a run another run can still count as part of it.
 * This is long enough for a slow login, and too short for the maintenance of a
 * host between two commands.
 */
#define LATE_LIMIT_MS	15000

/*
 * In the hosts of a memo, this matches every host, so no later run counts as
 * part of the recorded ones.
 */
#define ALL_HOSTS		"*"

#define DIGITS			"0123456789"
#define PAYLOAD_CHARACTERS	DIGITS "abcdefghijklmnopqrstuvwxyz"

/*
 * Tests whether the output goes to a terminal.  If so, a user is probably
 * watching.  Standard input is not tested, since Ansible gives a terminal to
 * its own program on the host, and only redirects the output of the command.
 */
bool
ctl_run_memo_is_attended(void)
{
	return isatty(STDOUT_FILENO) || isatty(STDERR_FILENO);
}

/*
 * Returns a digest that identifies this host, followed by a comma.  It covers
 * both the host name and the kernel's boot ID, because containers share a
 * kernel, and clones of a virtual machine may share a name.
 */
static char *
own_host(void)
{
	char		identity[HOST_NAME_MAX + 64] = "";
	FILE	   *file = fopen("/proc/sys/kernel/random/boot_id", "r");

	(void) gethostname(identity, HOST_NAME_MAX + 1);
	if (file)
	{
		size_t		length = strlen(identity);

		identity[length + fread(identity + length, 1, sizeof(identity) - length - 1, file)] = '\0';
		fclose(file);
	}
	return psprintf("%08x,", hash_bytes((const unsigned char *) identity, (int) strlen(identity)));
}

/*
 * Copies the longest prefix of "text" that consists of the given characters
 * into "word".  Callers allow only characters that are safe in an SQL string.
 * Returns the end of that prefix, or NULL if it does not fit.
 */
static const char *
take_word(const char *text, const char *characters, char *word, size_t size)
{
	size_t		length = strspn(text, characters);

	if (length >= size)
		return NULL;
	strlcpy(word, text, length + 1);
	return text + length;
}

bool
ctl_run_memo_read(const char *text, int64 now_ms, CtlRunMemo *memo)
{
	char	   *place;
	int64		ended_ms = strtoll(text, &place, 16);
	int64		began_ms = strtoll(place, &place, 16);
	const char *rest;

	memo->purpose = (uint32) strtoul(place, &place, 16);
	memo->leader_id = (int) strtol(place, &place, 10);
	if (strncmp(place, " :", strlen(" :")) != 0 || ended_ms > now_ms || began_ms > ended_ms || began_ms < now_ms / 2)
		return false;
	memo->ended_us = ctl_clock_now_us() - 1000 * (now_ms - ended_ms);
	memo->began_us = memo->ended_us - 1000 * (ended_ms - began_ms);
	rest = take_word(place + strlen(" :"), PAYLOAD_CHARACTERS, memo->payload, sizeof(memo->payload));
	return rest && *rest == ' ' && take_word(rest + 1, DIGITS "abcdef," ALL_HOSTS, memo->hosts, sizeof(memo->hosts));
}

bool
ctl_run_memo_is_late(const CtlRunMemo *memo, int64 began_us)
{
	return began_us - memo->ended_us <= LATE_LIMIT_MS * INT64CONST(1000) && !ctl_run_memo_is_attended() &&
		!strstr(memo->hosts, ALL_HOSTS) && !strstr(memo->hosts, own_host());
}

char *
ctl_run_memo_compose(const CtlRunMemo *memo)
{
	return psprintf("to_hex(now_ms) || ' ' || to_hex(now_ms - " INT64_FORMAT ") || ' %x %d :%s %s%s'",
					(ctl_clock_now_us() - memo->began_us) / 1000, memo->purpose, memo->leader_id, memo->payload,
					memo->hosts, ctl_run_memo_is_attended() ? ALL_HOSTS : own_host());
}

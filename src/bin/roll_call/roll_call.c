/*-------------------------------------------------------------------------
 *
 * roll_call.c
 *		The roll call, in which nodes without a server report to each other
 *		what their volumes hold.
 *
 * A datagram is text: the fields below, each followed by a blank, and their
 * signature.  The key depends on the secret and on the list of nodes.  An
 * answer repeats the round of its question, and a request for a pledge (see
 * roll_call.h) or a report of failure repeats the token of an answer, so a late
 * or replayed datagram has no effect.
 *
 * A plain standby adds STANDBY_SIGN and its system identifier to the word of
 * its answer.  A version that knows nothing of standbys takes that for no answer.
 *
 * The needs of a database (setup/fitness.h) are sent in pieces, each as
 * "OFFSET/LENGTH/PIECE" with the length of the whole.  These and their answer
 * have the ID of the needs in place of a round, and the token of the host that
 * is to meet them.  The answer has any parameters for TLS in hexadecimal.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/node/found_data.h"
#include "bin/node/host_facts.h"
#include "bin/node/udp_check.h"
#include "bin/output/say.h"
#include "bin/roll_call/roll_call.h"
#include "bin/server/control_file.h"
#include "bin/server/postmaster.h"
#include "pqexpbuffer.h"

#define MAGIC			"pg_leaderctl-run-1"
#define QUESTION		"ask"
#define FAILURE			"failed"
#define NEEDS			"needs"
#define FIT				"fit"
#define UNFIT			"unfit"
#define NOTHING			"-"
#define STANDBY_SIGN	"+"
#define DATAGRAM_BYTES	1024

/* This leaves room for the other fields, with the longest name of a host. */
#define PIECE_BYTES		480

enum
{
	FIELD_MAGIC,
	FIELD_SENDER,
	FIELD_WORD,					/* an answer, or one of the words above */
	FIELD_ROUND,
	FIELD_TOKEN,				/* the token of the node that answers */
	FIELD_ABOUT,				/* in a question, the creation's ID; in an
								 * answer, the node's role */
	FIELD_COUNT
};

static const struct
{
	const char *word;
	const char *meaning;
}			answers[] = {
	[ANSWER_NONE] = {NOTHING, "does not answer"},
	[ANSWER_FOREIGN] = {NOTHING, "has another secret or list of nodes"},
	[ANSWER_HAS_DATA] = {"data", "has files in its volume"},
	[ANSWER_BOUND] = {"bound", "has no data, but knows that a cluster was created"},
	[ANSWER_IN_USE] = {"used", "has a database in use"},
	[ANSWER_EMPTY] = {"empty", "has yet to confirm the creation"},
	[ANSWER_PLEDGED] = {"pledged", NULL},
};

/* Writes a signed datagram with these fields into "text", which has DATAGRAM_BYTES. */
static void
compose(const Run *run, char *text, const char *word, const char *round, const char *token, const char *about)
{
	char	   *signature;

	snprintf(text, DATAGRAM_BYTES, MAGIC " %s %s %s %s %s ", run->self->name, word, round, token, about);
	signature = ctl_hex_sign(run->key, strlen(run->key), text);
	strlcat(text, signature, DATAGRAM_BYTES);
	pg_free(signature);
}

/*
 * Is "signature", the end of "text", valid for the fields before it?  The
 * comparison takes constant time.
 */
static bool
is_signed(const Run *run, const char *text, const char *signature)
{
	char	   *fields = pnstrdup(text, strlen(text) - strlen(signature));
	char	   *expected = ctl_hex_sign(run->key, strlen(run->key), fields);
	int			difference = strlen(signature) != strlen(expected);

	for (size_t i = 0; signature[i] != '\0' && expected[i] != '\0'; i++)
		difference |= signature[i] ^ expected[i];
	pg_free(fields);
	pg_free(expected);
	return difference == 0;
}

/*
 * Returns whether this host's plain standby streams from a listed host.  One that does not may be ahead of the listed
 * primary, or follow the server that has replaced it.  Once a standby has passed, its primary may restart.
 */
static bool
follows_listed_host(const Run *run)
{
	int			port = 0;
	const char *source;

	if (run->self->standby_of != 0 || run->pledge)
		return true;
	source = ctl_found_source(run->local, &port);
	for (const RunNode *node = run->nodes; source && node < run->nodes + run->count; node++)
	{
		if (node != run->self && node->port == port && ctl_address_is_same(node->host, source))
			return true;
	}
	return false;
}

void
ctl_roll_call_examine(Run *run)
{
	HostLook	look = run->takes_databases ? HOST_LOOK_INTO_DATABASE : HOST_LOOK_AROUND;
	HostFacts	facts = ctl_host_facts_read(run->local, look);
	RunAnswer	volume;

	if (run->needs_source)
	{
		run->volume = ctl_roll_call_rules_replaced_volume(facts, run->has_source);
		return;
	}
	run->is_stray_standby = facts.is_plain_standby && !follows_listed_host(run);
	facts.is_plain_standby &= !run->is_stray_standby;
	volume = ctl_roll_call_rules_volume(&facts);
	run->volume = run->has_draft ? ANSWER_PLEDGED : volume;
	run->database = volume == ANSWER_IN_USE || facts.is_plain_standby ?
		strtou64(ctl_control_read(run->local).system_identifier, NULL, 10) : 0;
	run->self->standby_of = facts.is_plain_standby ? run->database : 0;
}

/*
 * Records in run->volume what this node's storage holds, and opens the UDP
 * socket on which starting nodes ask each other about that.
 */
void
ctl_roll_call_open(Run *run)
{
	run->pledge = ctl_file_read(ctl_local_node_file(run->local, RUN_PLEDGE_FILE), NULL);
	ctl_roll_call_examine(run);

	/* Whatever has the node's TCP port may be the server that was meant. */
	if (run->volume == ANSWER_EMPTY && !ctl_postmaster_is_running(run->local))
		close(ctl_address_bind(run->self->host, run->self->port, false));
	run->socket = ctl_address_bind(run->self->host, run->self->port + 1, true);
}

/*
 * Returns the ID of the attempt to create a cluster that this node is making,
 * or to which it has durably agreed (its "pledge").  Returns NOTHING if there
 * is none.
 */
static const char *
own_creation(const Run *run)
{
	if (run->creation)
		return run->creation;
	return run->pledge && strcmp(run->pledge, PLEDGE_MEMBER) != 0 ? run->pledge : NOTHING;
}

void
ctl_roll_call_begin(Run *run)
{
	/*
	 * On a host, the database may be filled, or a standby connect, while the
	 * command waits.
	 */
	if (run->takes_databases && (run->volume == ANSWER_EMPTY || run->is_stray_standby))
		ctl_roll_call_examine(run);
	pg_free(run->round);
	run->round = ctl_hex_random();
	for (int i = 0; i < run->count; i++)
		run->nodes[i].answer = ANSWER_NONE;
	run->self->answer = ctl_roll_call_rules_answer(run->volume, run->pledge, own_creation(run));
}

void
ctl_roll_call_ask(const Run *run)
{
	char		text[DATAGRAM_BYTES];

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		compose(run, text, QUESTION, run->round, run->has_draft ? node->token : NOTHING, own_creation(run));
		if (node != run->self && !node->is_node)
			ctl_address_send(run->socket, ctl_address_join(node->host, node->port + 1), text);
	}
}

/* The node's own port may be the server's by now, so any other is used. */
void
ctl_roll_call_report_failure(const Run *run)
{
	int			fd = ctl_address_bind(run->self->host, 0, true);
	char		text[DATAGRAM_BYTES];

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node == run->self || !node->token)
			continue;
		compose(run, text, FAILURE, NOTHING, node->token, NOTHING);
		ctl_address_send(fd, ctl_address_join(node->host, node->port + 1), text);
	}
}

void
ctl_roll_call_send_needs(const Run *run)
{
	size_t		length = run->needs.id ? strlen(run->needs.text) : 0;
	char		text[DATAGRAM_BYTES];

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node == run->self || !node->token || node->fitness != FITNESS_UNKNOWN)
			continue;
		for (size_t offset = 0; offset < length; offset += PIECE_BYTES)
		{
			compose(run, text, NEEDS, run->needs.id, node->token,
					psprintf("%zu/%zu/%.*s", offset, length, PIECE_BYTES, run->needs.text + offset));
			ctl_address_send(run->socket, ctl_address_join(node->host, node->port + 1), text);
		}
	}
}

void
ctl_roll_call_tell_fitness(const Run *run, bool is_fit)
{
	const RunNode *sender = run->heard.sender;
	const char *tls = run->self->tls ? ctl_hex_encode(run->self->tls, strlen(run->self->tls)) : "";
	char		text[DATAGRAM_BYTES];

	compose(run, text, is_fit ? FIT : UNFIT, run->heard.id, run->self->token, tls[0] != '\0' ? tls : NOTHING);
	ctl_address_send(run->socket, ctl_address_join(sender->host, sender->port + 1), text);
}

/*
 * The ID in this node's own pledge file is reused, since others may have agreed
 * to it at an earlier start.  An ID that names another creator, as it can after
 * a change of the list, is not reused.
 */
const char *
ctl_roll_call_choose_creation(const Run *run)
{
	const char *pledge = ctl_file_read(ctl_local_node_file(run->local, RUN_PLEDGE_FILE), NULL);
	const char *own = psprintf("%s/", run->self->name);

	return pledge && strncmp(pledge, own, strlen(own)) == 0 ? pledge : psprintf("%s%s", own, ctl_hex_random());
}

void
ctl_roll_call_pledge(Run *run, const char *creation)
{
	if (!ctl_file_exists(run->local->node_directory))
	{
		ctl_directory_make(run->local->node_directory);
		(void) chmod(run->local->node_directory, S_IRWXU);
	}
	run->pledge = pg_strdup(creation);
	ctl_file_write(ctl_local_node_file(run->local, RUN_PLEDGE_FILE), run->pledge);
}

/*
 * Returns this node's answer to another node's question whether its storage
 * is empty.  If it is, and the question carries the random token that this
 * node has sent since its start, the sender is asking for a "pledge": the
 * agreement that it creates the cluster.  This node then stores the pledge
 * durably.
 */
static RunAnswer
answer_question(Run *run, char *const *fields)
{
	RunAnswer	answer = ctl_roll_call_rules_answer(run->volume, run->pledge,
													run->creation ? run->creation : fields[FIELD_ABOUT]);

	/* A creator shows its database also to hosts that have yet to pledge. */
	if (run->volume == ANSWER_IN_USE && run->pledge && strcmp(run->pledge, ctl_roll_call_choose_creation(run)) == 0)
		return ANSWER_IN_USE;
	if (answer != ANSWER_EMPTY || strcmp(fields[FIELD_TOKEN], run->self->token) != 0 || run->is_dry)
		return answer;
	ctl_roll_call_pledge(run, fields[FIELD_ABOUT]);
	ctl_say("agreed that %s creates the cluster", fields[FIELD_SENDER]);
	return ANSWER_PLEDGED;
}

static void
observe_answer(RunNode *node, char *const *fields)
{
	char	   *database = fields[FIELD_WORD];
	const char *word = strsep(&database, STANDBY_SIGN);

	for (RunAnswer answer = ANSWER_HAS_DATA; answer <= ANSWER_PLEDGED; answer++)
	{
		if (strcmp(word, answers[answer].word) == 0)
			node->answer = answer;
	}
	node->standby_of = database ? strtou64(database, NULL, 10) : 0;
	pg_free(node->role);
	node->role = pg_strdup(fields[FIELD_ABOUT]);

	/* The command may have been started again with other options. */
	if (node->token && strcmp(node->token, fields[FIELD_TOKEN]) != 0)
		node->fitness = FITNESS_UNKNOWN;
	pg_free(node->token);
	node->token = pg_strdup(fields[FIELD_TOKEN]);
}

/* Takes a piece of the needs if it is the next one.  The sender repeats them all until it has an answer. */
static void
observe_needs(Run *run, const RunNode *sender, char *const *fields)
{
	RunNeeds   *heard = &run->heard;
	char	   *piece = fields[FIELD_ABOUT];
	const char *offset = strsep(&piece, "/");
	const char *length = strsep(&piece, "/");

	if (!piece || run->volume != ANSWER_EMPTY || strcmp(fields[FIELD_TOKEN], run->self->token) != 0)
		return;
	if (!heard->id || strcmp(heard->id, fields[FIELD_ROUND]) != 0)
		*heard = (RunNeeds)
	{
		.id = pg_strdup(fields[FIELD_ROUND]),.text = "",.sender = sender
	};
	if (strtou64(offset, NULL, 10) == strlen(heard->text))
		heard->text = psprintf("%s%s", heard->text, piece);
	heard->is_asked = strtou64(length, NULL, 10) == strlen(heard->text);
}

static void
observe_fitness(const Run *run, RunNode *sender, char *const *fields)
{
	size_t		length;

	if (!run->needs.id || strcmp(fields[FIELD_ROUND], run->needs.id) != 0 ||
		!sender->token || strcmp(fields[FIELD_TOKEN], sender->token) != 0)
		return;
	sender->fitness = strcmp(fields[FIELD_WORD], FIT) == 0 ? FITNESS_SHOWN : FITNESS_LACKING;
	sender->tls = ctl_hex_decode(fields[FIELD_ABOUT], &length);
}

bool
ctl_roll_call_receive(Run *run)
{
	char		text[DATAGRAM_BYTES] = "";
	char		copy[DATAGRAM_BYTES];
	char	   *rest = copy;
	char	   *fields[FIELD_COUNT];
	struct sockaddr_storage source;
	socklen_t	length = sizeof(source);
	RunNode    *sender = NULL;
	ssize_t		size;

	size = recvfrom(run->socket, text, sizeof(text) - 1, MSG_DONTWAIT, (struct sockaddr *) &source, &length);
	run->is_addressed |= ctl_udp_check_is_of_node(text, size);
	strlcpy(copy, text, sizeof(copy));
	for (int i = 0; i < FIELD_COUNT; i++)
		fields[i] = strsep(&rest, " ");
	for (int i = 0; rest && i < run->count; i++)
	{
		if (strcmp(fields[FIELD_SENDER], run->nodes[i].name) == 0)
			sender = &run->nodes[i];
	}
	if (!sender || sender == run->self || strcmp(fields[FIELD_MAGIC], MAGIC) != 0)
		return size >= 0;

	if (!is_signed(run, text, rest))
		sender->answer = Max(sender->answer, ANSWER_FOREIGN);
	else if (strcmp(fields[FIELD_WORD], QUESTION) == 0)
	{
		const char *word = answers[answer_question(run, fields)].word;

		if (run->self->standby_of != 0)
			word = psprintf("%s" STANDBY_SIGN UINT64_FORMAT, word, run->self->standby_of);
		compose(run, text, word, fields[FIELD_ROUND], run->self->token, run->self->role);
		(void) sendto(run->socket, text, strlen(text), MSG_DONTWAIT, (struct sockaddr *) &source, length);
	}
	else if (strcmp(fields[FIELD_WORD], FAILURE) == 0 && strcmp(fields[FIELD_TOKEN], run->self->token) == 0)
		run->failed_creator = sender->name;
	else if (strcmp(fields[FIELD_WORD], NEEDS) == 0)
		observe_needs(run, sender, fields);
	else if (strcmp(fields[FIELD_WORD], FIT) == 0 || strcmp(fields[FIELD_WORD], UNFIT) == 0)
		observe_fitness(run, sender, fields);
	else if (strcmp(fields[FIELD_ROUND], run->round) == 0)
		observe_answer(sender, fields);
	return true;
}

/* Returns a phrase that says what a node's answer means. */
static const char *
describe_answer(const Run *run, const RunNode *node)
{
	if (run->takes_databases)
		return node->answer == ANSWER_HAS_DATA ? "has a standby of no listed host, a former node or other files" :
			node->answer == ANSWER_BOUND ? "knows of a cluster, needs one, or has agreed to the creation of one" :
			answers[node->answer].meaning;
	return node == run->nodes && node->answer == ANSWER_NONE && run->self->answer >= ANSWER_EMPTY ?
		"does not answer, or is busy with the creation" : answers[node->answer].meaning;
}

char *
ctl_roll_call_obstacles(const Run *run)
{
	PQExpBufferData text;

	initPQExpBuffer(&text);
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (ctl_roll_call_rules_is_obstacle(node->answer, run->has_draft) &&
			!(run->takes_databases && node->answer == ANSWER_IN_USE))
			appendPQExpBuffer(&text, "%s%s %s", text.len > 0 ? "; " : "", node == run->self ? "this node" : node->name,
							  describe_answer(run, node));
	}
	return text.data;
}

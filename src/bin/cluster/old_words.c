/*-------------------------------------------------------------------------
 *
 * old_words.c
 *		Recovers data from the messages of servers of versions 0.1 to 0.5, where these offer nothing else.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <ctype.h>

#include "bin/cluster/old_words.h"
#include "common/refusal.h"
#include "common/remedy.h"

/* Where words are looked for, and what they then tell. */
typedef enum OldSign
{
	OLD_NOTE_CODE,				/* a phrase of the note, before 0.4: its code */
	OLD_NOTE_CRITICAL,			/* any other such phrase: it is critical */
	OLD_NOTE_REJOIN,			/* the whole note: a rejoin is refused */
	OLD_CHECK_REMEDY,			/* a remedy of pg_leader_check(): its code */
	OLD_NODE,					/* a finding: the ID of a node follows */
	OLD_DROP_ADDRESS,			/* the reason for a drop: another address */
	OLD_DROP_SOURCE,			/* the same, and that address follows */
	OLD_REFUSAL					/* an error of 0.3, which has one SQLSTATE for
								 * all of these: why a change is refused */
} OldSign;

typedef struct OldWords
{
	OldSign		sign;
	const char *words;
	FindingCode code;
	const char *refusal;
	const char *beginning;		/* if not NULL, the text has to begin so */
} OldWords;

/* The first row that matches counts. */
static const OldWords old_words[] = {
	{OLD_NOTE_CODE, " but ", FINDING_LIMITS_DIFFER,.beginning = "max_"},
	{OLD_NOTE_CODE, "the cluster is paused, so", FINDING_PAUSED},
	{OLD_NOTE_CODE, "new commits are guaranteed", FINDING_FEWER_COPIES},
	{OLD_NOTE_CODE, "waiting for a third node", FINDING_THIRD_NODE_NEEDED},
	{OLD_NOTE_CODE, " instead of a ", FINDING_ROLE_NOT_WANTED},
	{OLD_NOTE_CODE, "do not have their wanted roles", FINDING_ROLE_NOT_WANTED},
	{OLD_NOTE_CODE, "because min_copies is", FINDING_TOO_FEW_VOTERS},
	{OLD_NOTE_CODE, "can lower it", FINDING_TOO_FEW_VOTERS},
	{OLD_NOTE_CODE, "fewer than three", FINDING_TOO_FEW_NODES},
	{OLD_NOTE_CODE, "the primary is the only voter", FINDING_ONLY_VOTER},
	{OLD_NOTE_CODE, "needed standbys are ready", FINDING_TOO_FEW_STANDBYS},
	{OLD_NOTE_CODE, "commits wait", FINDING_COMMITS_WAITING},
	{OLD_NOTE_CODE, " silent for ", FINDING_NODE_SILENT},
	{OLD_NOTE_CODE, " never heard", FINDING_NODE_SILENT},
	{OLD_NOTE_CRITICAL, "not survive"},
	{OLD_NOTE_REJOIN, "pg_leader.allow_discard"},
	{OLD_CHECK_REMEDY, "GRANT ", FINDING_REWIND_RIGHTS},
	{OLD_NODE, "node "},
	{OLD_DROP_ADDRESS, "not from its address"},
	{OLD_DROP_SOURCE, "not from its address, but from "},
	{OLD_REFUSAL, "pg_leader_transfer()",.refusal = REFUSAL_NODE_LEADS},
	{OLD_REFUSAL, "pg_leader_store_membership()",.refusal = REFUSAL_NOT_STORED},
	{OLD_REFUSAL, "lower min_copies",.refusal = REFUSAL_MIN_COPIES},
	{OLD_REFUSAL, "paused => false",.refusal = REFUSAL_PAUSED},
	{OLD_REFUSAL, "pg_leader_nodes",.refusal = REFUSAL_NO_SUCH_NODE},
	{OLD_REFUSAL, "is not the leader",.refusal = REFUSAL_NOT_LEADER}
};

const char *const ctl_old_words_drops_query =
"SELECT node_id, reason FROM pg_leader_peers, substring(note FROM 'datagrams from it are dropped: (.*)') AS reason"
" WHERE reason IS NOT NULL";

/* Returns the first row of that sign whose words are in the text, or NULL.  The text may be NULL. */
static const OldWords *
find_words(OldSign sign, const char *text)
{
	for (const OldWords *row = old_words; text && row < old_words + lengthof(old_words); row++)
	{
		if (row->sign == sign && strstr(text, row->words) &&
			(!row->beginning || strncmp(text, row->beginning, strlen(row->beginning)) == 0))
			return row;
	}
	return NULL;
}

/* Returns the ID of the node with which the text begins, or without "is_subject", of the first one after that. */
static int
find_node(const char *text, bool is_subject)
{
	const char *part = is_subject || text[0] == '\0' ? text : text + 1;
	const OldWords *row = find_words(OLD_NODE, part);
	const char *mention = row ? strstr(part, row->words) : NULL;

	if (!mention || (is_subject && mention != text) || !isdigit((unsigned char) mention[strlen(row->words)]))
		return FINDING_NO_NODE;
	return (int) strtol(mention + strlen(row->words), NULL, 10);
}

size_t
ctl_old_words_phrase_length(const char *note)
{
	size_t		length = 0;

	for (int depth = 0; note[length] != '\0' && (depth > 0 || strncmp(note + length, "; ", 2) != 0); length++)
		depth += (note[length] == '(') - (note[length] == ')');
	return length;
}

Finding
ctl_old_words_read_phrase(const char *phrase)
{
	const OldWords *row = find_words(OLD_NOTE_CODE, phrase);
	Finding		finding = finding_make(row ? row->code : FINDING_CODES, find_node(phrase, true), phrase);

	if (!row)
	{
		finding.severity = find_words(OLD_NOTE_CRITICAL, phrase) ? SEVERITY_CRITICAL : SEVERITY_WARNING;
		finding.action = ACTION_READ_LOGS;
	}
	return finding;
}

bool
ctl_old_words_refuse_rejoin(const char *note)
{
	return find_words(OLD_NOTE_REJOIN, note) != NULL;
}

FindingCode
ctl_old_words_guess_code(const Finding *finding, const char *remedy)
{
	const OldWords *row = find_words(OLD_CHECK_REMEDY, remedy);

	if (strcmp(finding->check, "login") == 0 && login_failure_in(finding->text, false) == LOGIN_FAILURE_NOT_LISTENING)
		return FINDING_NOT_LISTENING;
	return row ? row->code : FINDING_CODES;
}

/* A newer library adds the true address, even before the extension is updated. */
void
ctl_old_words_classify_drop(Finding *drop)
{
	const OldWords *row = find_words(OLD_DROP_SOURCE, drop->detail);

	if (!find_words(OLD_DROP_ADDRESS, drop->detail))
		return;
	drop->seen = LOGIN_FAILURE_OTHER_ADDRESS;
	drop->action = row ? ACTION_CORRECT_HOST_NAME : ACTION_READ_LOG;
	if (row)
		drop->argument = strstr(drop->detail, row->words) + strlen(row->words);
}

/* Gives the finding that action, if the server's remedy is exactly the words of it. */
static void
recognize_action(Finding *finding, FindingAction action, const char *remedy)
{
	char	   *words = remedy_of_action(action);

	if (finding->action == ACTION_TOLD && strcmp(words, remedy) == 0)
	{
		finding->action = action;
		finding->argument = NULL;
	}
	pg_free(words);
}

void
ctl_old_words_complete(Finding *finding, const char *remedy)
{
	finding->object = finding->text;
	if (finding->code < FINDING_CODES)
		recognize_action(finding, ACTION_OF(finding->code), remedy);
	for (FindingAction action = ACTION_NONE + 1; action < FINDING_ACTIONS && remedy_action_name(action); action++)
		recognize_action(finding, action, remedy);
	if (finding_kinds[finding->code].depth == DEPTH_LOGIN)
		finding->other_id = find_node(finding->text, false);
	if (finding->code == FINDING_DATAGRAMS_DROPPED)
		ctl_old_words_classify_drop(finding);
}

/* One error can have the words of several refusals, as its hint names more than one function. */
bool
ctl_old_words_mean_refusal(const char *text, const char *refusal)
{
	for (const OldWords *row = old_words; text && row < old_words + lengthof(old_words); row++)
	{
		if (row->sign == OLD_REFUSAL && strcmp(row->refusal, refusal) == 0 && strstr(text, row->words))
			return true;
	}
	return false;
}

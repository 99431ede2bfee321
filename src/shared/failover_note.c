/*-------------------------------------------------------------------------
 *
 * failover_note.c
 *		Keeps in shared memory the findings that only one process can know.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/shared_state.h"

/*
 * Appends text to a one-line buffer as far as it fits, with newlines turned into spaces and tabs
 * removed.  Error messages of libpq have several lines, and a monitoring tool may read only the
 * first.
 */
static void
append_to_line(char line[SHARED_NOTE_SIZE], const char *text)
{
	int			length = (int) strlen(line);

	for (const char *place = text; *place != '\0' && length < SHARED_NOTE_SIZE - 1; place++)
	{
		if (finding_lacks_full_stop(text, place) && length < SHARED_NOTE_SIZE - 2)
			line[length++] = '.';
		if (*place != '\t')
			line[length++] = *place == '\n' ? ' ' : *place;
	}
	line[length] = '\0';
}

void
failover_note_post(NoteTopic topic, PostedNote note)
{
	StoredNote	present = failover_note_read(topic);
	StoredNote	next = {.code = note.code,.login_failure = note.login_failure};

	append_to_line(next.sentence, note.text);
	next.text_length = (int) strlen(next.sentence);
	if (note.detail != NULL)
	{
		append_to_line(next.sentence, NOTE_SEPARATOR);
		append_to_line(next.sentence, note.detail);
	}
	if (next.code == present.code && next.text_length == present.text_length &&
		strcmp(next.sentence, present.sentence) == 0)
		return;
	(void) lifecycle_lock();
	shared_state->failover_notes[topic] = next;
	shared_state_unlock();
}

StoredNote
failover_note_read(NoteTopic topic)
{
	StoredNote	note;

	shared_state_lock_shared();
	note = shared_state->failover_notes[topic];
	shared_state_unlock();
	return note;
}

/*
 * Returns the code under which a problem is shown to users when failover_note_set() posts it under
 * the given topic.  This is a switch instead of a table, so that the compiler warns of a topic
 * without a code.
 */
static FindingCode
code_of_topic(NoteTopic topic)
{
	switch (topic)
	{
		case NOTE_STANDBY:
			return FINDING_NOT_FOLLOWING;
		case NOTE_CONFIGURATION:
			return FINDING_CONFIGURATION_LOST;
		case NOTE_SHARED_CONFIG:
			return FINDING_CONFIG_REFUSED;
		case NOTE_PROPOSAL:
			return FINDING_CONFIG_UNCONFIRMED;
		case NOTE_SERVICE:
			return FINDING_CANNOT_SERVE;
		case NOTE_SLOW_SERVICE:
			return FINDING_COMMITS_SLOW;
		case NOTE_SLOW_VOLUMES:
			return FINDING_VOLUME_SLOW;
		case NOTE_LOGIN:
			return FINDING_LOGIN_FAILED;
		case NOTE_DIFFERENCE:
			return FINDING_LIMITS_DIFFER;
		case NOTE_SWITCHOVER:
			return FINDING_SWITCHOVER_WAITING;
		case NOTE_RESTART:
			return FINDING_RESTART_IN_PROGRESS;
		case NOTE_KEPT_WAL:
			return FINDING_WAL_NOT_KEPT;
		case NOTE_SLOT_COPIES:
			return FINDING_SLOT_NOT_COPIED;
		case NOTE_SLOT_WAL:
			return FINDING_SLOT_LACKS_WAL;
		case NOTE_UNUSED_SLOTS:
			return FINDING_SLOT_UNUSED;
		case NOTE_TABLESPACES:
			return FINDING_TABLESPACE_MOVED;
		case NOTE_REJOIN:
			return FINDING_REJOIN_AT_RISK;
		case NOTE_HTTP:
			return FINDING_HTTP_NOT_LISTENING;
		case NOTE_STATISTICS:
			return FINDING_STATISTICS_NOT_RENEWED;
		case NOTE_HELD_WAL:
			return FINDING_WAL_HELD;
		case NOTE_ARCHIVE:
			return FINDING_ARCHIVE_PROBLEM;
	}
	pg_unreachable();
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
	PostedNote	note = {code_of_topic(topic), sentence};

	failover_note_post(topic, note);
}

void
failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE])
{
	StoredNote	note = failover_note_read(topic);

	memcpy(sentence, note.sentence, SHARED_NOTE_SIZE);
}

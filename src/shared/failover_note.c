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
	StoredNote	next = {note.code, note.seen, note.has_other ? note.other_id : FINDING_NO_NODE, note.action};

	append_to_line(next.sentence, note.text);
	next.text_length = (int) strlen(next.sentence);
	if (note.detail != NULL)
	{
		append_to_line(next.sentence, NOTE_SEPARATOR);
		append_to_line(next.sentence, note.detail);
	}
	if (next.code == present.code && next.seen == present.seen && next.other_id == present.other_id &&
		next.action == present.action && next.text_length == present.text_length &&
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

/* Returns the code under which a problem is shown to users when failover_note_set() posts it under that topic. */
static FindingCode
usual_code(NoteTopic topic)
{
	FindingCode code = 0;

	while (code < FINDING_CODES && (finding_kinds[code].topics & TOPIC(topic)) == 0)
		code++;
	return code;
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
	PostedNote	note = {usual_code(topic), sentence};

	failover_note_post(topic, note);
}

void
failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE])
{
	StoredNote	note = failover_note_read(topic);

	memcpy(sentence, note.sentence, SHARED_NOTE_SIZE);
}

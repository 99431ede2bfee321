/*-------------------------------------------------------------------------
 *
 * lifecycle.c
 *		Access to the life cycle in shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/shared_state.h"

Lifecycle
lifecycle_read(void)
{
	Lifecycle	copy;

	shared_state_lock_shared();
	copy = shared_state->lifecycle;
	shared_state_unlock();
	return copy;
}

/* Changes are rare, so all writers share one bit of waiting_writers. */
Lifecycle *
lifecycle_lock(void)
{
	(void) shared_state_lock_exclusive(WORKER_FAILOVER, true);
	return &shared_state->lifecycle;
}

bool
lifecycle_has(uint32 gate)
{
	return (pg_atomic_read_u32(&shared_state->failover.gates) & gate) != 0;
}

WriteStatus
lifecycle_write_status(void)
{
	uint32		gates = pg_atomic_read_u32(&shared_state->failover.gates);

	if ((gates & (GATE_OPENING | GATE_WRITE)) == 0 ||
		lease_cell_valid_term(&shared_state->lease, NULL) == 0)
		return WRITES_REFUSED;
	if ((gates & GATE_ENDING) != 0)
		return WRITES_ENDING;
	return (gates & GATE_WRITE) != 0 ? WRITES_TAKEN : WRITES_DEFERRED;
}

/* Messages of libpq's have several lines, and monitoring may read only one. */
static void
copy_as_line(char line[SHARED_NOTE_SIZE], const char *text)
{
	int			length = 0;

	for (; *text != '\0' && length < SHARED_NOTE_SIZE - 1; text++)
	{
		if (*text != '\t')
			line[length++] = *text == '\n' ? ' ' : *text;
	}
	line[length] = '\0';
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
	char		present[SHARED_NOTE_SIZE];
	char		line[SHARED_NOTE_SIZE];

	copy_as_line(line, sentence);
	failover_note_get(topic, present);
	if (strcmp(present, line) == 0)
		return;
	(void) lifecycle_lock();
	strlcpy(shared_state->failover_notes[topic], line, SHARED_NOTE_SIZE);
	shared_state_unlock();
}

void
failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE])
{
	shared_state_lock_shared();
	memcpy(sentence, shared_state->failover_notes[topic], SHARED_NOTE_SIZE);
	shared_state_unlock();
}

/*-------------------------------------------------------------------------
 *
 * control_slot.c
 *		Passes requests of SQL functions to the ticker, and its answers back.
 *
 * Locks: see control_slot.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/control_slot.h"

void
control_slot_init(ControlSlot *slot, LWLock *lock)
{
	slot->lock = lock;
	ConditionVariableInit(&slot->answered);
	pg_atomic_init_u64(&slot->request, 0);
	change_init(&slot->requester_changes);
	pg_atomic_init_u64(&slot->answer_sequence, 0);
	for (int i = 0; i < CONTROL_OUTCOMES; i++)
		pg_atomic_init_u64(&slot->outcomes[i], 0);
}

/* Functions for backends */

uint64
control_slot_prepare(ControlSlot *slot, ControlRequest request, int32 argument,
					 const ControlChange *change, const char *requester, int session)
{
	uint64		number = CONTROL_WORD_NUMBER(pg_atomic_read_u64(&slot->request)) + 1;

	change_begin(&slot->requester_changes);
	slot->requester.number = number;
	slot->requester.pid = session;
	strlcpy(slot->requester.words, requester, HISTORY_REQUESTER_SIZE);
	if (change != NULL)
		slot->requester.change = *change;
	change_end(&slot->requester_changes);
	return CONTROL_WORD(number, request, argument);
}

void
control_slot_ask(ControlSlot *slot, uint64 word)
{
	pg_write_barrier();
	pg_atomic_write_u64(&slot->request, word);
	pg_memory_barrier();
}

bool
control_slot_is_answered(ControlSlot *slot, uint64 word)
{
	if (pg_atomic_read_u64(&slot->answer_sequence) != CONTROL_WORD_NUMBER(word))
		return false;
	pg_read_barrier();
	return true;
}

void
control_slot_withdraw(ControlSlot *slot, uint64 word)
{
	(void) pg_atomic_compare_exchange_u64(&slot->request, &word,
										  CONTROL_WORD(CONTROL_WORD_NUMBER(word),
													   CONTROL_NONE, 0));
}

RaftOutcome
control_slot_outcome(ControlSlot *slot, uint64 ticket)
{
	uint64		word = pg_atomic_read_u64(&slot->outcomes[ticket % CONTROL_OUTCOMES]);

	pg_read_barrier();
	return word >> 8 == ticket ? (RaftOutcome) (word & 0xff) : RAFT_OUTCOME_UNKNOWN;
}

/* Functions for the ticker */

bool
control_slot_take(ControlSlot *slot, ControlCall *call)
{
	ControlRequester requester;
	uint64		word = pg_atomic_read_u64(&slot->request);

	call->number = CONTROL_WORD_NUMBER(word);
	if (call->number == pg_atomic_read_u64(&slot->answer_sequence))
		return false;
	call->request = CONTROL_WORD_REQUEST(word);
	call->argument = CONTROL_WORD_ARGUMENT(word);
	call->result = RAFT_INVALID;
	call->detail = slot->detail;

	pg_read_barrier();
	if (change_try_copy(&slot->requester_changes, &requester, &slot->requester,
						sizeof(requester)) &&
		requester.number == call->number)
	{
		strlcpy(call->requested_by, requester.words, HISTORY_REQUESTER_SIZE);
		call->requester_pid = requester.pid;
		call->change = requester.change;
	}
	else
		call->request = CONTROL_NONE;	/* its backend no longer waits */
	return true;
}

void
control_slot_answer(ControlSlot *slot, const ControlCall *call)
{
	pg_write_barrier();
	pg_atomic_write_u64(&slot->answer_sequence, call->number);
	ConditionVariableBroadcast(&slot->answered);
}

void
control_slot_set_outcome(ControlSlot *slot, uint64 ticket, RaftOutcome outcome)
{
	pg_write_barrier();
	pg_atomic_write_u64(&slot->outcomes[ticket % CONTROL_OUTCOMES], ticket << 8 | outcome);
	ConditionVariableBroadcast(&slot->answered);
}

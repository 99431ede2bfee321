/*-------------------------------------------------------------------------
 *
 * stored_state.c
 *		Reads a node's state file and member list, with the server's own decoders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/stored_state.h"

static void
refuse_damaged(const char *path)
{
	ctl_fail(psprintf("file \"%s\" is damaged", path), "It tells to which cluster this server belongs.",
			 ctl_hint(HINT_REMOVE_DAMAGED_FILE));
}

static bool
is_damaged_slot(const StateSlot *slot)
{
	return slot->status != STATE_RECORD_OK && slot->status != STATE_RECORD_EMPTY;
}

CtlStoredState *
ctl_stored_state_read(const char *directory)
{
	const char *path = ctl_path(directory, STATE_FILE_NAME);
	size_t		length = 0;
	const uint8 *bytes = (const uint8 *) ctl_file_read(path, &length);
	size_t		second = Min(length, STATE_SLOT_SPACING);
	StateSlot	slots[STATE_SLOT_COUNT];
	StateChoice choice;
	CtlStoredState *state;

	if (!bytes)
		return NULL;
	state_record_decode(bytes, length, &slots[0]);
	state_record_decode(bytes + second, length - second, &slots[1]);
	choice = state_record_choose(&slots[0], &slots[1]);
	if (choice == STATE_CHOICE_NEWER)
		ctl_fail(psprintf("file \"%s\" was written by a later version of pg_leader", path), NULL,
				 ctl_hint(HINT_INSTALL_VERSION));
	if (choice != STATE_CHOICE_FIRST && choice != STATE_CHOICE_SECOND)
		refuse_damaged(path);

	state = pg_malloc(sizeof(CtlStoredState));
	state->directory = directory;
	state->record = slots[choice == STATE_CHOICE_SECOND].record;
	state->may_be_outdated = is_damaged_slot(&slots[choice == STATE_CHOICE_FIRST]);
	return state;
}

static char *
member_list_path(const char *directory, int number)
{
	return psprintf("%s/" STATE_MEMBERS_PREFIX "%d", directory, number);
}

MemberList *
ctl_stored_state_members(const CtlStoredState *state)
{
	const char *path = member_list_path(state->directory, state->record.list.number);
	size_t		length = 0;
	const uint8 *bytes;
	MemberList *list;

	if (!membership_is_stored(&state->record.durable.membership))
		return NULL;
	bytes = (const uint8 *) ctl_file_read(path, &length);
	if (!bytes)
		return NULL;
	list = pg_malloc(sizeof(MemberList));
	if (!member_list_decode(bytes, length, list) ||
		!state_record_adopt_list(&state->record, member_list_checksum(bytes, length), &list->membership))
		refuse_damaged(path);
	return list;
}

MemberList *
ctl_stored_state_any_members(const char *directory, int number)
{
	size_t		length = 0;
	const uint8 *bytes = (const uint8 *) ctl_file_read(member_list_path(directory, number), &length);
	MemberList *list = pg_malloc(sizeof(MemberList));

	if (member_list_decode(bytes, length, list))
		return list;
	pg_free(list);
	return NULL;
}

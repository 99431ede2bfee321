/*-------------------------------------------------------------------------
 *
 * hint.c
 *		Puts a row of the table of actions into words, as a hint for the user of the present command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/hint.h"

static RemedyPlace of_command;

void
ctl_hint_set_place(const RemedyPlace *place)
{
	of_command = *place;
}

char *
ctl_hint(FindingAction action)
{
	return ctl_hint_with(action, NULL);
}

char *
ctl_hint_with(FindingAction action, const char *argument)
{
	const Finding finding = {.action = action,.next_action = ACTION_NONE,.argument = argument};

	return remedy_text(&finding, &of_command);
}

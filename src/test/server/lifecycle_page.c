/*-------------------------------------------------------------------------
 *
 * lifecycle_page.c
 *		Prints the table of docs/internals/lifecycle.md.
 *
 * script/dev/lint/lifecycle_page.sh builds and runs it.
 *
 *-------------------------------------------------------------------------
 */
#include <stdio.h>

#include "shared/lifecycle_rules.h"

int
main(void)
{
	printf("| state | waits for | progress | without progress |\n|---|---|---|---|\n");
	for (int state = 0; state < SERVER_STATES; state++)
	{
		const ServerStateRules *rules = &lifecycle_states[state];

		printf("| `%s` | %s | %s | ", rules->name, rules->waits_for,
			   rules->progress != NULL ? rules->progress : "-");
		if (rules->at_limit != ON_NOTHING)
			printf("`%s` (%s) |\n",
				   lifecycle_states[lifecycle_decide(state, SET_OF(rules->at_limit))->to].name,
				   rules->limit);
		else
			printf("%s |\n", rules->is_final ? "-" : "stays; see `note`");
	}
	return 0;
}

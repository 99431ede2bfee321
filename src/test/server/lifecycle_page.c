/*-------------------------------------------------------------------------
 *
 * lifecycle_page.c
 *		Prints the diagram and the table of docs/internals/lifecycle.md.
 *
 * script/dev/lint/lifecycle_page.sh builds and runs it.
 *
 *-------------------------------------------------------------------------
 */
#include <stdio.h>

#include "shared/lifecycle_rules.h"

/* A transition from all states of a group is drawn once, from its frame. */
typedef struct Group
{
	const char *name;
	ServerState first;
	ServerState last;
} Group;

static const Group groups[] = {
	{"standby", SERVER_AWAITING_LEADER, SERVER_DIVERGED},
	{"promoted", SERVER_PROMOTING, SERVER_HANDED_OVER}
};

#define GROUPS	((int) (sizeof(groups) / sizeof(groups[0])))

static ServerSet
members(const Group *group)
{
	return SET_OF(group->last + 1) - SET_OF(group->first);
}

static void
print_arrows_to(ServerState to)
{
	ServerSet	from = 0;

	for (const ServerTransition *row = lifecycle_transitions; row->from != 0; row++)
	{
		if (row->to == to && row->event != ON_FOREIGN_PROMOTION)
			from |= row->from & ~SET_OF(to);
	}
	for (int i = 0; i < GROUPS; i++)
	{
		if ((from & members(&groups[i])) != members(&groups[i]))
			continue;
		printf("  %s --> s%d\n", groups[i].name, to);
		from &= ~members(&groups[i]);
	}
	for (int state = 0; state < SERVER_STATES; state++)
	{
		if ((from & SET_OF(state)) != 0)
			printf("  s%d --> s%d\n", state, to);
	}
}

static void
print_diagram(void)
{
	printf("```mermaid\nflowchart TD\n");
	for (int state = 0; state < SERVER_STATES; state++)
	{
		for (int i = 0; i < GROUPS; i++)
		{
			if ((int) groups[i].first == state)
				printf("  subgraph %s\n", groups[i].name);
		}
		printf(lifecycle_states[state].is_final ? "  s%d([%s])\n" : "  s%d[%s]\n", state,
			   lifecycle_states[state].name);
		for (int i = 0; i < GROUPS; i++)
		{
			if ((int) groups[i].last == state)
				printf("  end\n");
		}
	}
	for (int state = 0; state < SERVER_STATES; state++)
		print_arrows_to(state);
	printf("```\n");
}

static void
print_table(void)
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
}

int
main(void)
{
	print_diagram();
	printf("\n");
	print_table();
	return 0;
}

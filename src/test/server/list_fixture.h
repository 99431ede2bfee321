/*-------------------------------------------------------------------------
 *
 * list_fixture.h
 *		The server's functions for lists, such as timeline histories, for tests that run
 *		without a server.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef LIST_FIXTURE_H
#define LIST_FIXTURE_H

#include "access/timeline.h"
#include "nodes/pg_list.h"

List *
lappend(List *list, void *datum)
{
	if (list == NULL)
	{
		list = calloc(1, sizeof(List));
		list->type = T_List;
	}
	list->elements = realloc(list->elements, (list->length + 1) * sizeof(ListCell));
	list->elements[list->length++].ptr_value = datum;
	return list;
}

List *
lcons(void *datum, List *list)
{
	list = lappend(list, NULL);
	memmove(list->elements + 1, list->elements, (list->length - 1) * sizeof(ListCell));
	list->elements[0].ptr_value = datum;
	return list;
}

void
list_free_deep(List *list)
{
	if (list == NIL)
		return;
	for (int i = 0; i < list->length; i++)
		free(list->elements[i].ptr_value);
	free(list->elements);
	free(list);
}

TimeLineID
tliOfPointInHistory(XLogRecPtr ptr, List *history)
{
	const TimeLineHistoryEntry *entry = linitial(history);

	for (int i = 1; entry->begin > ptr; i++)
		entry = list_nth(history, i);
	return entry->tli;
}

#endif							/* LIST_FIXTURE_H */

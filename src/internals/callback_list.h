/*-------------------------------------------------------------------------
 *
 * callback_list.h
 *		A short list of callbacks of one type, for the files of this folder.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CALLBACK_LIST_H
#define PG_LEADER_CALLBACK_LIST_H

/* The capacity of a list.  The longest one, that of the log filters, has nine entries. */
#define CALLBACK_LIST_MAX	12

/* The type of a list.  A static variable of this type begins empty. */
#define CALLBACK_LIST(type) \
	struct { int count; type items[CALLBACK_LIST_MAX]; }

/* Appends a callback.  Callbacks are never removed. */
#define callback_list_add(list, callback) \
	do { \
		if ((list).count == CALLBACK_LIST_MAX) \
			elog(FATAL, "too many callbacks in list %s", #list); \
		(list).items[(list).count++] = (callback); \
	} while (0)

#endif							/* PG_LEADER_CALLBACK_LIST_H */

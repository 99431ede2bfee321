/*-------------------------------------------------------------------------
 *
 * routes.h
 *		What each path of the HTTP endpoint answers.  Paths and codes are Patroni's.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROUTES_H
#define PG_LEADER_ROUTES_H

#include "lib/stringinfo.h"

typedef struct HttpRequest
{
	const char *path;
	bool		wants_body;

	/* Of the query, by routes_add_parameter(); NULL: not given. */
	const char *lag;
	const char *mode;
	const char *verdict;
	const char *replication_state;
	uint32		tested_tags;	/* a bit for each of this node's */
	bool		lacks_tag;
} HttpRequest;

typedef struct HttpAnswer
{
	int			code;
	const char *content_type;
	StringInfoData body;
} HttpAnswer;

/* Keeps the pointer to the value, which may be NULL. */
extern void routes_add_parameter(HttpRequest *request, const char *name, const char *value);

/* Allocates in the current memory context. */
extern void routes_answer(const HttpRequest *request, HttpAnswer *answer);

#endif							/* PG_LEADER_ROUTES_H */

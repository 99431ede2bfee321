/*-------------------------------------------------------------------------
 *
 * routes.h
 *		Maps each path of the HTTP endpoint to its response.  Paths and status codes are Patroni's.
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

	/*
	 * The parameters of the query string, set by routes_add_parameter();
	 * NULL: not given.
	 */
	const char *lag;
	const char *mode;
	const char *verdict;
	const char *replication_state;
	uint32		tested_tags;	/* a bit for each of this node's tags that the
								 * query has named */
	bool		lacks_tag;
} HttpRequest;

typedef struct HttpAnswer
{
	int			code;
	const char *content_type;
	StringInfoData body;
} HttpAnswer;

/*
 * Records one parameter of the query string in the request.  The value may be NULL.  It is not copied,
 * so it must last as long as the request.
 */
extern void routes_add_parameter(HttpRequest *request, const char *name, const char *value);

/*
 * Returns whether a path is one of the probes.  These tell nothing but a status code, and so need no client's
 * certificate, which Kubernetes could not present.
 */
extern bool routes_is_probe(const char *path);

/*
 * Fills in the status code, content type and body for a request.  It allocates in the current memory
 * context.
 */
extern void routes_answer(const HttpRequest *request, HttpAnswer *answer);

#endif							/* PG_LEADER_ROUTES_H */

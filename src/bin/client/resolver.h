/*-------------------------------------------------------------------------
 *
 * resolver.h
 *		Looks up a host name without blocking.
 *
 * libpq blocks on the resolver even when it connects asynchronously.  So a
 * child process does the lookup, and is killed if it takes too long.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RESOLVER_H
#define CTL_RESOLVER_H

/* The maximum size of the child's answer, which is what one write to a pipe delivers atomically. */
#define CTL_RESOLVE_ANSWER_SIZE 4096

/* The state of one lookup of a host name.  All zeros means that no lookup is in progress. */
typedef struct CtlResolver
{
	pid_t		process;		/* the child; 0: none */
	int			fd;				/* when this is readable, call
								 * ctl_resolver_continue() */
	size_t		length;			/* bytes of the answer that have been read */
	char		answer[CTL_RESOLVE_ANSWER_SIZE + 1];
} CtlResolver;

typedef enum CtlResolveResult
{
	CTL_RESOLVE_PENDING,
	CTL_RESOLVE_DONE,
	CTL_RESOLVE_FAILED
} CtlResolveResult;

/* Is "host" a name that needs a lookup, rather than a numeric address or a socket directory? */
extern bool ctl_resolver_is_host_name(const char *host);

/* Starts the lookup.  Returns false, with errno set, if the child process cannot be started. */
extern bool ctl_resolver_start(CtlResolver *resolver, const char *host);

/*
 * Reads the child's answer as far as it has arrived.  After CTL_RESOLVE_DONE,
 * *text is a comma-separated list of addresses; after CTL_RESOLVE_FAILED, it
 * is the error message.  *text stays valid until the resolver is started again.
 */
extern CtlResolveResult ctl_resolver_continue(CtlResolver *resolver, const char **text);

/* Abandons the lookup, if one is in progress. */
extern void ctl_resolver_end(CtlResolver *resolver);

#endif							/* CTL_RESOLVER_H */

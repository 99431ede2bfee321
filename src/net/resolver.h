/*-------------------------------------------------------------------------
 *
 * resolver.h
 *		Resolves host names in a child process, so that no worker waits for DNS.
 *
 * The launcher and the HTTP worker use this.  The system's resolver may block for tens of seconds and
 * cannot be interrupted; a launcher that waited for it could neither restart the pipeline nor let the
 * server stop.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESOLVER_H
#define PG_LEADER_RESOLVER_H

#include "members/peers.h"
#include "port.h"

#define RESOLVER_PROBLEM_SIZE	128

typedef struct ResolverQuestion
{
	int			key;			/* the caller's number, which the answer
								 * repeats */
	PeerName	name;
	PeerAddress preferred;		/* the address to choose if the name has
								 * several; length 0 for any */
} ResolverQuestion;

typedef struct ResolverAnswer
{
	int			key;
	PeerAddress address;		/* length 0 if the name was not resolved */
	char		problem[RESOLVER_PROBLEM_SIZE]; /* the resolver's error */
} ResolverAnswer;

/* Returns true if the name needs the system's resolver.  Address literals and "*" do not. */
extern bool resolver_needed(const PeerName *name);

/*
 * Starts a child process that resolves the names in this order.  "family" is as for peers_resolve(),
 * except that AF_UNSPEC prefers IPv4.  No previous child may still be running.  Returns false and sets
 * errno if the child could not be started.
 */
extern bool resolver_start(const ResolverQuestion *questions, int count,
						   int family);

/*
 * Returns the descriptor that becomes readable when an answer arrives, or PGINVALID_SOCKET if no child
 * is running.
 */
extern pgsocket resolver_socket(void);

/*
 * Fetches the next answer without waiting.  Returns false if none has arrived yet, or if the child has
 * finished, in which case resolver_socket() returns PGINVALID_SOCKET.
 */
extern bool resolver_next(ResolverAnswer *answer);

/* Ends the child process, if one is running, and discards its remaining answers. */
extern void resolver_stop(void);

#endif							/* PG_LEADER_RESOLVER_H */

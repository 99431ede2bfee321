/*-------------------------------------------------------------------------
 *
 * odd_name.c
 *		A library for LD_PRELOAD that gives the host "odd.test" a slow lookup and two addresses.
 *
 * The lookup takes longer than pg_leaderctl waits for a login, as it does if the first name server is lost.
 * The addresses are 127.0.0.2 and 127.0.0.1, in that order.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#define LOOKUP_S	6

typedef int (*Lookup) (const char *, const char *, const struct addrinfo *, struct addrinfo **);

int
getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
	Lookup		look_up = (Lookup) dlsym(RTLD_NEXT, "getaddrinfo");
	struct addrinfo *last;
	int			status;

	if (!name || strcmp(name, "odd.test") != 0)
		return look_up(name, service, hints, found);
	if (hints && (hints->ai_flags & AI_NUMERICHOST) != 0)
		return EAI_NONAME;
	sleep(LOOKUP_S);
	if ((status = look_up("127.0.0.2", service, hints, found)) != 0)
		return status;
	for (last = *found; last->ai_next; last = last->ai_next)
		;
	return look_up("127.0.0.1", service, hints, &last->ai_next);
}

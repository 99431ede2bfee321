/*-------------------------------------------------------------------------
 *
 * resolver.c
 *		Resolves host names in a child process, so that no worker waits for DNS.
 *
 * The child is short-lived: it sends its answers and exits, at the latest when its parent does.  It
 * uses none of the server's shared memory, locks or log.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/resolver.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"

/* The names that the child process is to resolve. */
typedef struct ResolverWork
{
	const ResolverQuestion *questions;
	int			count;
	int			family;
} ResolverWork;

static Job	job;

bool
resolver_needed(const PeerName *name)
{
	struct addrinfo hints = {0};
	struct addrinfo *found = NULL;

	if (strcmp(name->host, PEER_HOST_ANY) == 0)
		return false;

	hints.ai_flags = AI_NUMERICHOST;
	if (getaddrinfo(name->host, NULL, &hints, &found) != 0)
		return true;
	freeaddrinfo(found);
	return false;
}

/*
 * Resolves one name, and fills in the answer with its address or the resolver's error.  With AF_UNSPEC,
 * IPv6 is tried only if the name has no IPv4 address.
 */
static void
answer_question(const ResolverQuestion *question, int family,
				ResolverAnswer *answer)
{
	const char *problem = NULL;
	bool		found;

	memset(answer, 0, sizeof(*answer));
	answer->key = question->key;
	answer->address = question->preferred;
	found = peers_resolve(&question->name,
						  family == AF_UNSPEC ? AF_INET : family,
						  &answer->address, &problem);
	if (!found && family == AF_UNSPEC)
	{
		answer->address = question->preferred;
		found = peers_resolve(&question->name, AF_INET6, &answer->address,
							  &problem);
	}
	if (!found)
	{
		answer->address.length = 0;
		strlcpy(answer->problem, problem, sizeof(answer->problem));
	}
}

/*
 * The main function of the child process.  Resolves each name in turn, and sends each answer to the
 * parent at once.
 */
static void
answer_questions(int fd, const void *argument)
{
	const ResolverWork *work = argument;

	for (int i = 0; i < work->count; i++)
	{
		ResolverAnswer answer;

		answer_question(&work->questions[i], work->family, &answer);
		if (!child_process_send(fd, &answer, sizeof(answer)))
			_exit(1);
	}
}

bool
resolver_start(const ResolverQuestion *questions, int count, int family)
{
	const ResolverWork work = {questions, count, family};
	const ChildPlan plan = {
		.title = "resolver",.end = CHILD_ENDS_AT_ONCE,
		.run = answer_questions,.argument = &work
	};

	Assert(!job.is_running);

	return job_start(&job, &plan);
}

pgsocket
resolver_socket(void)
{
	return job.is_running ? job.socket : PGINVALID_SOCKET;
}

bool
resolver_next(ResolverAnswer *answer)
{
	JobStatus	job_status = job.is_running ? job_receive(&job, answer, sizeof(*answer)) : JOB_IS_SILENT;

	/*
	 * The child has exited, so no more answers will come.  Clean up after it.
	 */
	if (job_status == JOB_HAS_ENDED)
		resolver_stop();
	return job_status == JOB_HAS_REPORTED;
}

void
resolver_stop(void)
{
	job_end(&job, clock_now_ns());
}

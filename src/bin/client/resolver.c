/*-------------------------------------------------------------------------
 *
 * resolver.c
 *		Looks up a host name without blocking.
 *
 * The child answers with one write to a pipe: either "+" and a comma-separated
 * list of addresses, or "-" and an error message.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <netdb.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/client/resolver.h"
#include "bin/process/child.h"

bool
ctl_resolver_is_host_name(const char *host)
{
	struct addrinfo hints = {.ai_flags = AI_NUMERICHOST,.ai_family = AF_UNSPEC};
	struct addrinfo *found;

	if (host[0] == '/' || host[0] == '@')
		return false;
	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return true;
	freeaddrinfo(found);
	return false;
}

/*
 * Runs in a child process: resolves the host name, and exits.  Writes "+" and
 * as many addresses as fit into the buffer to fd, or "-" and an error
 * message.
 */
static void
look_up(const char *host, int fd)
{
	struct addrinfo hints = {.ai_family = AF_UNSPEC,.ai_socktype = SOCK_STREAM};
	struct addrinfo *found = NULL;
	const struct addrinfo *address;
	char		answer[CTL_RESOLVE_ANSWER_SIZE];
	char		numeric[NI_MAXHOST];
	int			code = getaddrinfo(host, NULL, &hints, &found);
	size_t		length;
	ssize_t		written;

	if (code != 0)
		snprintf(answer, sizeof(answer),
				 "-could not translate host name \"%.255s\" to address: %s",
				 host, gai_strerror(code));
	else
		snprintf(answer, sizeof(answer), "+");
	length = strlen(answer);

	for (address = found; address; address = address->ai_next)
	{
		if (getnameinfo(address->ai_addr, address->ai_addrlen, numeric,
						sizeof(numeric), NULL, 0, NI_NUMERICHOST) != 0 ||
			length + strlen(numeric) + 2 > sizeof(answer))
			continue;
		length += snprintf(answer + length, sizeof(answer) - length, "%s%s",
						   length > 1 ? "," : "", numeric);
	}

	written = write(fd, answer, length);
	_exit(written == (ssize_t) length ? 0 : 1);
}

bool
ctl_resolver_start(CtlResolver *resolver, const char *host)
{
	int			fds[2];

	if (pipe(fds) != 0)
		return false;
	resolver->process = ctl_child_fork(SIGKILL);
	if (resolver->process == 0)
	{
		close(fds[0]);
		look_up(host, fds[1]);
	}
	close(fds[1]);
	if (resolver->process < 0)
	{
		close(fds[0]);
		resolver->process = 0;
		return false;
	}
	resolver->fd = fds[0];
	resolver->length = 0;
	return true;
}

CtlResolveResult
ctl_resolver_continue(CtlResolver *resolver, const char **text)
{
	ssize_t		length;

	length = read(resolver->fd, resolver->answer + resolver->length,
				  CTL_RESOLVE_ANSWER_SIZE - resolver->length);
	if (length < 0 && errno == EINTR)
		return CTL_RESOLVE_PENDING;
	if (length > 0)
	{
		resolver->length += length;
		return CTL_RESOLVE_PENDING;
	}

	/* The child has closed the pipe and is exiting, so this wait is short. */
	(void) waitpid(resolver->process, NULL, 0);
	close(resolver->fd);
	resolver->process = 0;

	resolver->answer[resolver->length] = '\0';
	*text = resolver->answer + 1;
	if (resolver->length > 1)
		return resolver->answer[0] == '+' ? CTL_RESOLVE_DONE : CTL_RESOLVE_FAILED;
	*text = "could not look up the host's address";
	return CTL_RESOLVE_FAILED;
}

void
ctl_resolver_end(CtlResolver *resolver)
{
	if (resolver->process == 0)
		return;

	ctl_child_give_up(resolver->process);
	close(resolver->fd);
	resolver->process = 0;
}

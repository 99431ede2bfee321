/*-------------------------------------------------------------------------
 *
 * address.c
 *		Parses, compares and tests the network addresses and ports of this host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/output/hint.h"
#include "port/pg_bitutils.h"

#define NETWORK_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:/-"

char *
ctl_address_join(const char *host, int port)
{
	return psprintf(strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}

char *
ctl_address_split(const char *address, int *port)
{
	bool		has_brackets = address[0] == '[';
	const char *host = address + has_brackets;
	size_t		length = has_brackets ? strcspn(host, "]") : strchr(host, ':') == strrchr(host, ':') ?
	strcspn(host, ":") : strlen(host);
	const char *colon = strchr(host + length, ':');
	char	   *end = NULL;
	long		number = colon ? strtol(colon + 1, &end, 10) : 0;

	*port = end && *end == '\0' && number > 0 && number <= PG_UINT16_MAX ? (int) number : 0;
	return pnstrdup(host, length);
}

/*
 * Returns whether the text is a host name, a keyword or a network in CIDR notation.  An IP address without a
 * prefix length is refused, since pg_hba.conf would need a mask in the next column for it.
 */
bool
ctl_address_is_network(const char *text)
{
	const char *mask = strchr(text, '/');
	bool		is_ipv6 = strchr(text, ':') != NULL;
	char		number[INET6_ADDRSTRLEN];
	struct in6_addr parsed;
	char	   *end;

	if (text[strspn(text, NETWORK_CHARACTERS)] != '\0')
		return false;
	if (!mask)
		return !is_ipv6 && text[strspn(text, "0123456789.")] != '\0';
	snprintf(number, sizeof(number), "%.*s", (int) (mask - text), text);
	return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, number, &parsed) == 1 && isdigit((unsigned char) mask[1]) &&
		strtoul(mask + 1, &end, 10) <= (is_ipv6 ? 128 : 32) && *end == '\0';
}

/* Resolves a host and port with getaddrinfo().  Returns the list of addresses, or NULL on failure. */
static struct addrinfo *
look_up(const char *host, int port, int family, int flags)
{
	const struct addrinfo hints = {.ai_family = family,.ai_socktype = SOCK_DGRAM,.ai_flags = flags};
	struct addrinfo *found;

	return getaddrinfo(host, psprintf("%d", port), &hints, &found) == 0 ? found : NULL;
}

/* Returns the IP address in a socket address as text. */
static char *
to_text(const struct sockaddr *address)
{
	char		text[NI_MAXHOST] = "";

	(void) getnameinfo(address,
					   address->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6),
					   text, sizeof(text), NULL, 0, NI_NUMERICHOST);
	return pg_strdup(text);
}

/* Returns whether "host" resolves to the IP address that "number" spells. */
static bool
resolves_to(const char *host, const char *number)
{
	for (const struct addrinfo *each = look_up(host, 0, AF_UNSPEC, 0); each; each = each->ai_next)
	{
		if (strcmp(to_text(each->ai_addr), number) == 0)
			return true;
	}
	return false;
}

/* Returns an IP address as text, with an IPv4-mapped IPv6 address reduced to its IPv4 form for comparisons. */
static const char *
plain_number(const struct sockaddr *address)
{
	const char *number = to_text(address);

	return strchr(number, '.') && strchr(number, ':') ? strrchr(number, ':') + 1 : number;
}

/* Returns whether the list contains the IP address of "address".  Ports are ignored. */
static bool
has_number(const struct addrinfo *list, const struct sockaddr *address)
{
	for (; list; list = list->ai_next)
	{
		if (strcmp(plain_number(list->ai_addr), plain_number(address)) == 0)
			return true;
	}
	return false;
}

bool
ctl_address_is_known(const char *host)
{
	return look_up(host, 0, AF_UNSPEC, 0) != NULL;
}

bool
ctl_address_is_ambiguous(const char *host)
{
	const struct addrinfo *first = look_up(host, 0, AF_UNSPEC, 0);

	for (const struct addrinfo *each = first; each; each = each->ai_next)
	{
		if (strcmp(plain_number(each->ai_addr), plain_number(first->ai_addr)) != 0)
			return true;
	}
	return false;
}

bool
ctl_address_is_same(const char *one, const char *other)
{
	const struct addrinfo *of_other = look_up(other, 0, AF_UNSPEC, 0);

	for (const struct addrinfo *each = look_up(one, 0, AF_UNSPEC, 0); each; each = each->ai_next)
	{
		if (has_number(of_other, each->ai_addr))
			return true;
	}
	return pg_strcasecmp(one, other) == 0;
}

/*
 * Compares the host's addresses with those of the network interfaces.  A trial bind() would not do, since it
 * succeeds for any address if the kernel's ip_nonlocal_bind is on.
 */
bool
ctl_address_is_of_interface(const char *host)
{
	const struct addrinfo *of_host = look_up(host, 0, AF_UNSPEC, 0);
	struct ifaddrs *interfaces = NULL;
	bool		is_own = false;

	(void) getifaddrs(&interfaces);
	for (const struct ifaddrs *each = interfaces; each && !is_own; each = each->ifa_next)
		is_own = each->ifa_addr && (each->ifa_flags & IFF_LOOPBACK) == 0 &&
			(each->ifa_addr->sa_family == AF_INET || each->ifa_addr->sa_family == AF_INET6) &&
			has_number(of_host, each->ifa_addr);
	freeifaddrs(interfaces);
	return is_own;
}

static bool
is_loopback_number(const char *number)
{
	return strncmp(number, "127.", strlen("127.")) == 0 || strcmp(number, "::1") == 0;
}

bool
ctl_address_is_loopback(const char *host)
{
	return pg_strcasecmp(host, "localhost") == 0 ||
		(is_loopback_number(host) && look_up(host, 0, AF_UNSPEC, AI_NUMERICHOST));
}

/* Returns the bytes of an IPv4 or IPv6 address, in network order. */
static const unsigned char *
bytes_of(const struct addrinfo *address)
{
	if (address->ai_family == AF_INET)
		return (const unsigned char *) &((const struct sockaddr_in *) address->ai_addr)->sin_addr;
	return (const unsigned char *) &((const struct sockaddr_in6 *) address->ai_addr)->sin6_addr;
}

bool
ctl_address_may_be_in(const char *network, const char *host)
{
	static const char *const keywords[] = {"all", "samehost", "samenet", ".*", NULL};
	const char *mask = strchr(network, '/');
	const struct addrinfo *base = ctl_word_list_contains(network, keywords) ? NULL :
	look_up(pnstrdup(network, strcspn(network, "/")), 0, AF_UNSPEC, 0);
	int			bits = mask ? (int) strtol(mask + 1, NULL, 10) : 0;

	if (strcmp(network, "samehost") == 0)
		return ctl_address_is_local(host);
	if (!base || !mask)
		return base || ctl_word_list_contains(network, keywords);
	for (const struct addrinfo *each = look_up(host, 0, base->ai_family, 0); each; each = each->ai_next)
	{
		int			same = 0;

		while (same < bits && ((bytes_of(base)[same / 8] ^ bytes_of(each)[same / 8]) & (0x80 >> (same % 8))) == 0)
			same++;

		/*
		 * A name that resolves to loopback here is probably this host's own,
		 * and other hosts may resolve it to an address in the network.
		 */
		if (same == bits || (is_loopback_number(to_text(each->ai_addr)) && !ctl_address_is_loopback(host)))
			return true;
	}
	return false;
}

/*
 * Chooses among the addresses of the interfaces that are up.  It prefers one that the host's name resolves to,
 * then IPv4, then the interface of the default route.  The result is never the name itself, as other hosts may
 * be unable to resolve that.
 */
char *
ctl_address_of_host(void)
{
	const char *routes = ctl_file_read("/proc/net/route", NULL);
	char		name[NI_MAXHOST] = "";
	struct ifaddrs *interfaces = NULL;
	char	   *best = "127.0.0.1";
	int			best_score = 0;

	(void) gethostname(name, sizeof(name) - 1);
	(void) getifaddrs(&interfaces);
	for (const struct ifaddrs *each = interfaces; each; each = each->ifa_next)
	{
		char	   *number;
		int			score = 1;

		if (!each->ifa_addr || (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP ||
			(each->ifa_addr->sa_family != AF_INET && each->ifa_addr->sa_family != AF_INET6))
			continue;
		number = to_text(each->ifa_addr);
		score += resolves_to(name, number) ? 4 : 0;
		score += each->ifa_addr->sa_family == AF_INET ? 2 : 0;
		score += routes && strstr(routes, psprintf("\n%s\t00000000\t", each->ifa_name)) ? 1 : 0;

		/*
		 * Skip an address with an IPv6 scope, such as "%eth0", which other
		 * hosts cannot use.
		 */
		if (score > best_score && !strchr(number, '%'))
		{
			best = number;
			best_score = score;
		}
	}
	return best;
}

char *
ctl_address_of_socket(int fd)
{
	struct sockaddr_storage address = {0};
	socklen_t	length = sizeof(address);

	if (getsockname(fd, (struct sockaddr *) &address, &length) != 0)
		pg_fatal("could not get the address of a connection: %m");
	return to_text((struct sockaddr *) &address);
}

static int
prefix_length(const struct sockaddr *mask, int family)
{
	const struct addrinfo address = {.ai_family = family,.ai_addr = unconstify(struct sockaddr *, mask)};

	return (int) pg_popcount((const char *) bytes_of(&address),
							 family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr));
}

SimpleStringList
ctl_address_list_own(void)
{
	static const int families[] = {AF_INET, AF_INET6};
	SimpleStringList list = {0};
	struct ifaddrs *interfaces = NULL;

	(void) getifaddrs(&interfaces);
	for (size_t i = 0; i < lengthof(families); i++)
	{
		for (const struct ifaddrs *each = interfaces; each; each = each->ifa_next)
		{
			if (each->ifa_addr && each->ifa_netmask && each->ifa_addr->sa_family == families[i] &&
				(each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP && !strchr(to_text(each->ifa_addr), '%'))
				simple_string_list_append(&list, psprintf("%s/%d", to_text(each->ifa_addr),
														  prefix_length(each->ifa_netmask, families[i])));
		}
	}
	freeifaddrs(interfaces);
	return list;
}

/* Returns a socket of the given type that is bound to the address, or -1 with errno set. */
static int
try_to_bind(const struct addrinfo *address, int type)
{
	const int	on = 1;
	int			fd = socket(address->ai_family, type | SOCK_CLOEXEC, 0);
	int			error;

	if (fd >= 0 && type == SOCK_STREAM)
		(void) setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (fd < 0 || bind(fd, address->ai_addr, address->ai_addrlen) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

bool
ctl_address_is_local(const char *host)
{
	for (const struct addrinfo *each = look_up(host, 0, AF_UNSPEC, 0); each; each = each->ai_next)
	{
		int			fd = try_to_bind(each, SOCK_DGRAM);

		if (fd >= 0)
			return close(fd) == 0;
	}
	return false;
}

bool
ctl_address_is_covered(const char *listen_addresses, const char *host)
{
	const struct addrinfo *wanted = look_up(host, 0, AF_UNSPEC, 0);
	const char *number = wanted ? to_text(wanted->ai_addr) : "";
	bool		is_own_name = is_loopback_number(number) && !ctl_address_is_loopback(host);
	char	   *rest = pg_strdup(listen_addresses);

	while (rest)
	{
		const char *entry = strsep(&rest, ", \t\"");

		if (strcmp(entry, "*") == 0 || strcmp(entry, strchr(number, ':') ? "::" : "0.0.0.0") == 0 ||
			(entry[0] != '\0' && !is_own_name && resolves_to(entry, number)))
			return true;
	}
	return false;
}

/*
 * Resolves the address that this host's node will bind.  Like the server, it prefers IPv4.  Returns NULL on
 * failure.
 */
static const struct addrinfo *
look_up_own(const char *host, int port)
{
	const struct addrinfo *address = look_up(host, port, AF_INET, 0);

	return address ? address : look_up(host, port, AF_INET6, 0);
}

char *
ctl_address_toward(const char *host)
{
	/*
	 * Any port will do, as connecting a datagram socket only chooses the
	 * route.
	 */
	const struct addrinfo *address = look_up_own(host, 1);
	int			fd = address ? socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
	char	   *number = NULL;

	if (fd < 0)
		return NULL;
	if (connect(fd, address->ai_addr, address->ai_addrlen) == 0)
		number = ctl_address_of_socket(fd);
	close(fd);
	return number;
}

bool
ctl_address_is_reached(const char *host)
{
	const struct addrinfo *address = look_up_own(host, 0);

	return address && ctl_address_is_local(host) &&
		(!is_loopback_number(to_text(address->ai_addr)) || ctl_address_is_loopback(host));
}

bool
ctl_address_can_listen(const char *host, int port)
{
	bool		is_any = strcmp(host, "*") == 0;
	const struct addrinfo *address = look_up_own(is_any ? "0.0.0.0" : host, port);
	int			fd;

	errno = EADDRNOTAVAIL;
	if (!address || (fd = try_to_bind(address, SOCK_STREAM)) < 0)
		return false;
	close(fd);

	/*
	 * "*" covers IPv6 too.  Only a port in use counts as a failure there,
	 * since the host may have no IPv6.
	 */
	return !is_any || ctl_address_can_listen("::", port) || errno != EADDRINUSE;
}

int
ctl_address_bind(const char *host, int port, bool is_udp)
{
	const struct addrinfo *address = look_up_own(host, port);
	int			fd;

	if (address && !ctl_address_is_reached(host))
		address = look_up(NULL, port, address->ai_family, AI_PASSIVE);
	if (!address)
		pg_fatal("could not resolve host name \"%s\"", host);
	fd = try_to_bind(address, is_udp ? SOCK_DGRAM : SOCK_STREAM);
	if (fd < 0)
		ctl_fail(psprintf("cannot use %s port %d of %s: %m", is_udp ? "UDP" : "TCP", port, host), NULL,
				 ctl_hint(is_udp ? HINT_FREE_UDP_PORT : HINT_FREE_TCP_PORT));
	return fd;
}

void
ctl_address_send(int fd, const char *address, const char *text)
{
	int			port;
	const char *host = ctl_address_split(address, &port);

	for (const struct addrinfo *each = look_up(host, port, AF_UNSPEC, 0); each; each = each->ai_next)
		(void) sendto(fd, text, strlen(text), 0, each->ai_addr, each->ai_addrlen);
}

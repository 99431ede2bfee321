/*-------------------------------------------------------------------------
 *
 * test_udp.c
 *		Unit tests of sockets, and of what the kernel says of ways.
 *
 * If this broke, a node could block on the network, or take an address for its
 * own that is another host's.
 *
 * Runs without a server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "net/udp.h"

static PeerAddress
resolve(const char *host, uint16 port)
{
	PeerName	name = {.port = port};
	PeerAddress address;
	const char *problem = NULL;

	strlcpy(name.host, host, sizeof(name.host));
	if (!peers_resolve(&name, AF_UNSPEC, &address, &problem))
		fail_msg("\"%s\": %s", host, problem);
	return address;
}

/* Port that a socket is bound to. */
static uint16
bound_port(int sock)
{
	struct sockaddr_storage address;
	socklen_t	length = sizeof(address);

	assert_int_equal(getsockname(sock, (struct sockaddr *) &address, &length),
					 0);
	return ntohs(address.ss_family == AF_INET6 ?
				 ((struct sockaddr_in6 *) &address)->sin6_port :
				 ((struct sockaddr_in *) &address)->sin_port);
}

static void
test_socket_does_not_block(void **state)
{
	PeerAddress address = resolve("127.0.0.1", 5433);
	int			sock = udp_open(&address, 0);
	char		buffer[1];

	assert_int_not_equal(bound_port(sock), 0);
	assert_int_equal(recv(sock, buffer, sizeof(buffer), 0), -1);
	assert_true(errno == EAGAIN || errno == EWOULDBLOCK);
	close(sock);
}

/* Why not is in errno. */
static void
assert_not_open(const PeerAddress *address, uint16 port, int reason)
{
	assert_false(udp_can_open(address, port));
	assert_int_equal(errno, reason);
	ASSERT_ERROR(udp_open(address, port), "could not bind UDP address");
}

static void
test_used_and_foreign_addresses_cannot_be_opened(void **state)
{
	PeerAddress address = resolve("127.0.0.1", 5433);
	PeerAddress foreign = resolve("192.0.2.1", 5433);
	int			sock = udp_open(&address, 0);

	assert_not_open(&address, bound_port(sock), EADDRINUSE);
	assert_true(udp_can_open(&address, 0));
	close(sock);
	assert_not_open(&foreign, 0, EADDRNOTAVAIL);
}

static void
test_way_within_this_host(void **state)
{
	PeerAddress from = resolve("127.0.0.1", 0);
	PeerAddress to = resolve("127.0.0.2", 5433);
	PeerAddress foreign = resolve("192.0.2.1", 0);
	PeerAddress source;

	assert_true(udp_find_source(&to, &source));
	assert_true(peers_on_loopback(&source));
	assert_true(udp_has_way(&from, &to));
	assert_false(udp_has_way(&foreign, &to));
}

static void
test_wildcard_socket_takes_both_families(void **state)
{
	PeerAddress any = resolve(PEER_HOST_ANY, 0);
	PeerAddress from = resolve("127.0.0.1", 0);
	PeerAddress to;
	PeerAddress seen = {.length = sizeof(seen.address)};
	int			receiver = udp_open(&any, 0);
	int			sender = udp_open(&from, 0);
	char		buffer[8];

	to = resolve("127.0.0.1", bound_port(receiver));
	assert_int_equal(sendto(sender, "hello", 5, 0,
							(struct sockaddr *) &to.address, to.length), 5);
	assert_int_equal(recvfrom(receiver, buffer, sizeof(buffer), 0,
							  (struct sockaddr *) &seen.address, &seen.length),
					 5);
	assert_true(peers_same_host(&seen, &from));
	close(sender);
	close(receiver);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_socket_does_not_block),
		cmocka_unit_test(test_used_and_foreign_addresses_cannot_be_opened),
		cmocka_unit_test(test_way_within_this_host),
		cmocka_unit_test(test_wildcard_socket_takes_both_families),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("udp", tests, NULL, NULL);
}

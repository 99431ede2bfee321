/*-------------------------------------------------------------------------
 *
 * test_address.c
 *		Unit tests of what the commands find out about addresses, with this host's own resolver and sockets.
 *
 * If this broke, "recover" would take a running primary for itself, or "setup" another member's place for its own.
 * Nothing is sent, and the only name that is looked up is "localhost".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "titled_rows.h"

#define LOOPBACK	"127.0.0.1"

/* RFC 5737 reserves this address for documentation, so no host has it. */
#define ELSEWHERE	"203.0.113.77"

static void
test_hosts_are_compared_by_their_numbers(void **state)
{
	static const struct
	{
		const char *title;
		bool		expected;
		bool		(*compare) (const char *, const char *);
		const char *one;
		const char *other;
	}			rows[] = {
		{"a name is the same as its number", true, ctl_address_is_same, "localhost", LOOPBACK},
		{"a number may be mapped to IPv6", true, ctl_address_is_same, "::ffff:" ELSEWHERE, ELSEWHERE},
		{"it may have several spellings", true, ctl_address_is_same, "2001:db8::1", "2001:DB8:0::01"},
		{"a longer number is another host", false, ctl_address_is_same, "203.0.113.7", ELSEWHERE},
		{"a star covers every host", true, ctl_address_is_covered, "*", ELSEWHERE},
		{"any entry of a list covers its host", true, ctl_address_is_covered, LOOPBACK ", " ELSEWHERE, ELSEWHERE},
		{"localhost covers no other host", false, ctl_address_is_covered, "localhost", ELSEWHERE},
		{"the wildcard of IPv4 covers only IPv4", false, ctl_address_is_covered, "0.0.0.0", "2001:db8::1"},
		{"a network has its hosts", true, ctl_address_may_be_in, "203.0.113.64/28", ELSEWHERE},
		{"the last bit of a mask counts", false, ctl_address_may_be_in, "203.0.113.64/29", ELSEWHERE}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
		assert_int_equal(rows[i].compare(rows[i].one, rows[i].other), rows[i].expected);
}

static void
test_loopback_is_local_but_of_no_interface(void **state)
{
	assert_true(ctl_address_is_loopback(LOOPBACK));
	assert_true(ctl_address_is_local(LOOPBACK));
	assert_true(ctl_address_is_reached(LOOPBACK));
	assert_false(ctl_address_is_of_interface(LOOPBACK));
}

static void
test_another_host_is_not_this_one(void **state)
{
	FILE	   *setting = fopen("/proc/sys/net/ipv4/ip_nonlocal_bind", "r");
	bool		binds_any = setting && fgetc(setting) == '1';

	if (setting)
		fclose(setting);
	assert_false(ctl_address_is_loopback(ELSEWHERE));
	assert_false(ctl_address_is_of_interface(ELSEWHERE));
	if (binds_any)
		skip();
	assert_false(ctl_address_is_local(ELSEWHERE));
	assert_false(ctl_address_is_reached(ELSEWHERE));
}

static void
test_address_of_an_interface_is_recognized(void **state)
{
	struct ifaddrs *each;

	assert_int_equal(getifaddrs(&each), 0);
	while (each && (!each->ifa_addr || each->ifa_addr->sa_family != AF_INET || (each->ifa_flags & IFF_LOOPBACK)))
		each = each->ifa_next;
	if (!each)
		skip();
	assert_true(ctl_address_is_of_interface(inet_ntoa(((struct sockaddr_in *) each->ifa_addr)->sin_addr)));
}

static int
port_of(int fd)
{
	struct sockaddr_in address;
	socklen_t	length = sizeof(address);

	assert_int_equal(getsockname(fd, (struct sockaddr *) &address, &length), 0);
	return ntohs(address.sin_port);
}

/* A node that still runs on this host has its ports. */
static void
test_port_in_use_is_refused(void **state)
{
	int			listener = ctl_address_bind(LOOPBACK, 0, false);
	int			udp_port = port_of(ctl_address_bind(LOOPBACK, 0, true));
	int			status;
	pid_t		child;

	assert_true(ctl_address_can_listen(LOOPBACK, 0));
	assert_int_equal(listen(listener, 1), 0);
	assert_false(ctl_address_can_listen(LOOPBACK, port_of(listener)));
	fflush(NULL);
	if ((child = fork()) == 0)
	{
		close(STDERR_FILENO);
		(void) ctl_address_bind(LOOPBACK, udp_port, true);
		_exit(EXIT_SUCCESS);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, W_EXITCODE(EXIT_FAILURE, 0));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_hosts_are_compared_by_their_numbers),
		cmocka_unit_test(test_loopback_is_local_but_of_no_interface),
		cmocka_unit_test(test_another_host_is_not_this_one),
		cmocka_unit_test(test_address_of_an_interface_is_recognized),
		cmocka_unit_test(test_port_in_use_is_refused)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}

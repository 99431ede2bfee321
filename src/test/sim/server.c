/*-------------------------------------------------------------------------
 *
 * server.c
 *		What the extension's files that hosts run take from their server: its
 *		clock and its shared memory.
 *
 * These run in one piece, at one moment.  A process of a server may stand still
 * anywhere, though, and then what it has read is older than what it reads next.
 * So before such a call it is said where it stands still: the clock, or the
 * memory, is an old one until then.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

static const Clock *clock_read;
static uint64_t read_at_ns;		/* real */

/* A reader that stands still; copy NULL: none does. */
static LeaseCell *copy;
static const LeaseCell *original;
static int32_t reads_left;
static uint64_t resumes_at_ns;

void
server_enter(const World *world, const Host *host)
{
	clock_read = &host->clock;
	read_at_ns = world->now_ns;
	copy = NULL;
}

void
server_set_back(uint64_t by_ns)
{
	read_at_ns -= by_ns;
}

void
server_stop_reader(LeaseCell *old, const LeaseCell *present, int32_t after_reads,
				   uint64_t began_ns)
{
	copy = old;
	original = present;
	reads_left = after_reads;
	resumes_at_ns = read_at_ns;
	read_at_ns = began_ns;
}

/* Before each reading of shared memory or of the clock. */
void
server_on_read(void)
{
	if (copy == NULL || reads_left-- > 0)
		return;
	*copy = *original;
	copy = NULL;
	read_at_ns = resumes_at_ns;
}

uint64
clock_now_ns(void)
{
	server_on_read();
	return clock_local_ns(clock_read, read_at_ns);
}

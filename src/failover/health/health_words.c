/*-------------------------------------------------------------------------
 *
 * health_words.c
 *		Puts into words what trouble a server has, why it stays the leader, and what is slow.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "failover/health/health_words.h"
#include "lib/stringinfo.h"

/* So many slow volumes are named, and further ones are counted. */
#define NAMED_VOLUMES	3

/*
 * Rounds a time to one significant digit, so that a message that shows it does not change with each
 * sample.
 */
static uint32
round_ms(uint32 time_ms)
{
	uint32		unit = 1;

	while (time_ms / unit >= 10)
		unit *= 10;
	return (time_ms + unit / 2) / unit * unit;
}

static const char *
explain_disk(const DiskProbe *disk, int hung_write)
{
	if (hung_write == HEALTH_WAL_WRITE)
		return "A write of WAL does not finish.";
	if (hung_write != HEALTH_NO_WRITE)
		return psprintf("The disk of directory \"%.120s\" does not respond.",
						disk->children[hung_write].write.directory);
	return psprintf("It cannot write to directory \"%.120s\": %s.", disk->round.failed_directory,
					strerror(disk->round.error));
}

static const char *
explain_connection(HealthConnection connection)
{
	if (connection == HEALTH_CONNECTION_REFUSED)
		return "It accepts no connections: its port is closed.";
	if (connection == HEALTH_CONNECTION_NO_PROCESS)
		return "It accepts no connections: the postmaster cannot start a process.";
	return "It accepts no connections: the postmaster does not respond.";
}

const char *
health_words_trouble(const HealthProbes *probes, HealthFault fault)
{
	const HealthSample *sample = &probes->health.last;

	switch (fault.trouble)
	{
		case TROUBLE_NONE:
			break;
		case TROUBLE_ROOM:
			return "One of its disks has no free space for what clients write.";
		case TROUBLE_DISK:
			return explain_disk(probes->disk, fault.hung_write);
		case TROUBLE_LOG:
			return "Its sessions wait for the server log, which accepts no lines.";
		case TROUBLE_SESSIONS:
			if (sample->canary == HEALTH_CANARY_FAILS)
				return "It accepts no connections: new sessions fail to start.";
			return probes->health.takes_no_connections ? explain_connection(sample->connection) :
				"It accepts no connections: new sessions hang while they start.";
		case TROUBLE_STOPPING:
			return health_is_in_smart_shutdown(&probes->health) ?
				"It accepts no connections: it is in a smart shutdown." :
				"It accepts no connections: its shutdown makes no progress.";
		case TROUBLE_TARGET:
			return psprintf("New sessions of the role with OID %u fail to start in the database with OID %u,"
							" as they do if a setting of either is broken.",
							probes->session.failing_target.role, probes->session.failing_target.database);
		case TROUBLE_EXHAUSTED:
			return "New sessions fail to start, as the others have used up a resource such as the lock table.";
	}
	return "";
}

const char *
health_words_verdict(HealthTrouble trouble, GiveWayVerdict verdict)
{
	switch (verdict)
	{
		case STAY_WELL:
		case GIVE_WAY_AT_ONCE:
			break;
		case STAY_DISABLED:
			return "It stays the leader because pg_leader.stall_timeout is 0.";
		case STAY_PAUSED:
			return "It stays the leader because the cluster is paused.";
		case STAY_WORKLOAD:
			return trouble == TROUBLE_EXHAUSTED ?
				"It stays the leader because the workload would do the same on another node." :
				"It stays the leader because this has followed the last failover, and so belongs to the workload.";
		case STAY_IRREPLACEABLE:
			return "It stays the leader because no other node can take over.";
		case STAY_NO_BETTER:
			return "It stays the leader because its successors have such a fault too.";
		case STAY_UNREADY:
			return "It stays the leader until a successor has checked its own server, and is ready.";
		case STAY_AHEAD:
			return "It stays the leader until a standby has what it has committed with pg_leader.commit_quorum off.";
		case GIVE_WAY_BY_SWITCHOVER:
			return "It still commits, and so leaves only by a switchover.";
	}
	return "";
}

const char *
health_words_lag(const ReplayWait *wait)
{
	return psprintf("It stays the leader while node %d has yet to %s %llu kB of WAL.  %s", wait->node_id,
					wait->is_for_receipt ? "receive" : "replay", (unsigned long long) (wait->backlog + 1023) / 1024,
					HEALTH_WORDS_LAG_REMEDY);
}

FindingCode
health_words_finding(HealthTrouble trouble)
{
	return trouble == TROUBLE_EXHAUSTED ? FINDING_RESOURCE_EXHAUSTED : FINDING_CANNOT_SERVE;
}

const char *
health_words_standstill(HealthStandstill standstill)
{
	switch (standstill)
	{
		case STANDSTILL_NONE:
			break;
		case STANDSTILL_WAL:
			return "Nothing can commit, because a write of WAL has been waiting for several seconds.";
		case STANDSTILL_STANDBYS:
			return "Nothing has committed for several seconds, while sessions wait for the standbys.";
		case STANDSTILL_LWLOCK:
			return "Nothing has committed for several seconds, while sessions wait for a lightweight lock.";
	}
	return "";
}

const char *
health_words_slowness(const Slowness *slowness, SlowCause cause, const SlowVolumes *volumes)
{
	uint32		commit_ms = round_ms(slowness_commit_ms(slowness));
	uint32		write_ms = round_ms(slowness_write_ms(volumes, XLOGDIR, slowness->last.now_ns));

	switch (cause)
	{
		case SLOW_NOTHING:
			break;
		case SLOW_WAL_DISK:
			if (write_ms == 0)
				break;
			return psprintf("Its commits take about %u ms, and a write to the disk of its WAL takes about %u ms.",
							commit_ms, write_ms);
		case SLOW_LINKS:
			return "Its commits are slow, and the network to its standbys loses or delays packets.";
		case SLOW_STANDBYS:
			return psprintf("Its commits take about %u ms, and the disks of the standbys that confirm them are slow.",
							commit_ms);
		case SLOW_STARTS:
			return "New sessions take a second or more to start.";
		case SLOW_LOG:
			return "Its sessions wait for the server log, which is slow.";
	}
	return "";
}

const char *
health_words_volumes(const SlowVolumes *volumes, uint64 now_ns)
{
	StringInfoData text;
	int			count = 0;

	initStringInfo(&text);
	for (int i = 0; i < SLOW_DIRECTORIES_MAX; i++)
	{
		const char *path = volumes->directories[i].path;

		if (slowness_is_notable(volumes, i, now_ns) && count++ < NAMED_VOLUMES)
			appendStringInfo(&text, "%s about %u ms on the volume of \"%.40s\"", count == 1 ? "A write takes" : ",",
							 round_ms(slowness_write_ms(volumes, path, now_ns)), path);
	}
	if (count > NAMED_VOLUMES)
		appendStringInfo(&text, ", and long on %d more", count - NAMED_VOLUMES);
	if (count > 0)
		appendStringInfoChar(&text, '.');
	return text.data;
}

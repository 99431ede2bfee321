/*-------------------------------------------------------------------------
 *
 * health_words.c
 *		Puts into words what trouble a server has, and why it stays the leader.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/health_words.h"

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
explain_disk(const DiskProbe *disk, bool in_tablespace)
{
	if (disk->error != 0 && (disk->failed_tablespaces > 0) == in_tablespace)
		return psprintf("It cannot write to directory \"%.120s\": %s.", disk->failed_directory, strerror(disk->error));
	return psprintf("The disk of directory \"%.120s\" does not respond.", disk->directory);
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
health_words_trouble(const HealthProbes *probes, HealthTrouble trouble)
{
	const HealthSample *sample = &probes->health.last;
	uint32		commit_ms = round_ms(health_commit_ms(&probes->health));

	switch (trouble)
	{
		case TROUBLE_NONE:
			break;
		case TROUBLE_ROOM:
			return "One of its disks has no free space for what clients write.";
		case TROUBLE_DISK:
		case TROUBLE_TABLESPACE:
			return explain_disk(probes->disk, trouble == TROUBLE_TABLESPACE);
		case TROUBLE_WAL:
			return "A write of WAL does not finish.";
		case TROUBLE_LOG:
			return sample->trial == HEALTH_TRIAL_LOGS_SLOWLY ? "Its sessions wait for the server log, which is slow." :
				"Its sessions wait for the server log, which accepts no lines.";
		case TROUBLE_CONNECT:
			return explain_connection(sample->connection);
		case TROUBLE_START:
			if (sample->trial == HEALTH_TRIAL_STARTS_SLOWLY)
				return "New sessions take a second or more to start.";
			return sample->trial == HEALTH_TRIAL_FAILS ? "It accepts no connections: new sessions fail to start." :
				"It accepts no connections: new sessions hang while they start.";
		case TROUBLE_STOPPING:
			return health_is_in_smart_shutdown(&probes->health) ?
				"It accepts no connections: it is in a smart shutdown." :
				"It accepts no connections: its shutdown makes no progress.";
		case TROUBLE_TARGET:
			return psprintf("New sessions of the role with OID %u fail to start in the database with OID %u,"
							" as they do if a setting of either is broken.",
							probes->session.failing_target.role, probes->session.failing_target.database);
		case TROUBLE_SLOW_DISK:
			return psprintf("Its commits take about %u ms, and a write to the disk of its WAL takes about %u ms.",
							commit_ms, round_ms(sample->sync_ms));
		case TROUBLE_SLOW_LINK:
			return "Its commits are slow, and the network to its standbys loses or delays packets.";
		case TROUBLE_SLOW_STANDBYS:
			return psprintf("Its commits take about %u ms, and the disks of the standbys that confirm them are slow.",
							commit_ms);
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
		case GIVE_WAY:
			break;
		case STAY_DISABLED:
			return "It stays the leader because pg_leader.stall_timeout is 0.";
		case STAY_PAUSED:
			return "It stays the leader because the cluster is paused.";
		case STAY_WORKLOAD:
			return "It stays the leader because the workload would do the same on another node.";
		case STAY_BUSY:
			return "It stays the leader because it is busy, and the load would follow a failover.";
		case STAY_FOLLOWED:
			return "It stays the leader because this has followed the last failover, and so belongs to the workload.";
		case STAY_IRREPLACEABLE:
			return "It stays the leader because no other node can take over.";
		case STAY_UNANSWERED:
			return "It stays the leader until a successor has checked its own server.";
		case STAY_NO_BETTER:
			return health_is_slowness(trouble) ? "It stays the leader because no successor would commit much faster." :
				"It stays the leader because its successors have such a fault too.";
		case STAY_UNCONFIRMED:
			return "It stays the leader until further measurements confirm that a successor would do better.";
	}
	return "";
}

FindingCode
health_words_finding(HealthTrouble trouble)
{
	if (health_is_slowness(trouble))
		return FINDING_COMMITS_SLOW;
	return trouble == TROUBLE_EXHAUSTED ? FINDING_RESOURCE_EXHAUSTED : FINDING_CANNOT_SERVE;
}

/*-------------------------------------------------------------------------
 *
 * check_state.c
 *		Adds findings to a CtlCheck, and looks up what it has collected.
 *
 * All other files of "check" call this one, which calls none of them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"

Severity
ctl_check_severity(const char *name)
{
	for (Severity severity = 0; severity < SEVERITIES; severity++)
	{
		if (strcmp(name, severity_names[severity]) == 0)
			return severity;
	}
	return SEVERITY_WARNING;
}

const char *
ctl_check_text(CtlCheck *check, const char *format,...)
{
	va_list		arguments;
	size_t		size;
	char	   *text;

	va_start(arguments, format);
	size = (size_t) vsnprintf(NULL, 0, format, arguments) + 1;
	va_end(arguments);
	text = pg_malloc0(size);
	va_start(arguments, format);
	vsnprintf(text, size, format, arguments);
	va_end(arguments);
	simple_ptr_list_append(&check->texts, text);
	return text;
}

Finding *
ctl_check_append(CtlCheck *check, int server, Finding record)
{
	int			place = check->finding_count++;

	check->findings = pg_realloc(check->findings, check->finding_count * sizeof(CtlFinding));
	check->findings[place] = (CtlFinding)
	{
		.record = record,.server = server,.cause = CTL_NONE
	};
	return &check->findings[place].record;
}

Finding *
ctl_check_add(CtlCheck *check, FindingCode code, int server, int peer, const char *text)
{
	return ctl_check_append(check, server, finding_make(code, peer, text));
}

Finding *
ctl_check_reported(CtlCheck *check, FindingCode code, int peer)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		if (check->findings[i].record.code == code && check->findings[i].record.node_id == peer)
			return &check->findings[i].record;
	}
	return NULL;
}

const Finding *
ctl_check_find(const CtlCheck *check, int server, FindingCode code, int node_id)
{
	const Findings *findings = &check->servers[server].findings;

	for (int i = 0; i < findings->count; i++)
	{
		if (findings->items[i].code == code && findings->items[i].node_id == node_id)
			return &findings->items[i];
	}
	return NULL;
}

int
ctl_check_other_end(const CtlFinding *finding)
{
	return finding->record.node_id != CTL_NONE ? finding->record.node_id : finding->record.other_id;
}

int
ctl_check_leader_server(const CtlCheck *check)
{
	return check->leader_id >= 0 && check->leader_id < check->membership.count ?
		check->nodes[check->leader_id].server : CTL_NONE;
}

/*
 * Guesses the node ID of a server that is unreachable or runs without
 * pg_leader, or returns CTL_NONE.  The user may have named the server by
 * another address than the membership has, but if only one server and one
 * node are missing, they belong together.
 */
int
ctl_check_guess_node(const CtlCheck *check, int server)
{
	int			found = CTL_NONE;
	int			absent = 0;

	if (check->ctl->nodes[server].server->node_id >= 0)
		return check->ctl->nodes[server].server->node_id;
	for (int id = 0; id < check->membership.count; id++)
	{
		if (check->membership.members[id].role != RAFT_NODE_NONE && check->nodes[id].server == CTL_NONE)
		{
			found = id;
			absent++;
		}
	}
	return absent == 1 && check->silent_count == 1 ? found : CTL_NONE;
}

bool
ctl_check_is_replica(const CtlCheck *check, int id)
{
	return id >= 0 && id < check->membership.count && check->membership.members[id].wanted == RAFT_NODE_REPLICA;
}

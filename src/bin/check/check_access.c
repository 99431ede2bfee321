/*-------------------------------------------------------------------------
 *
 * check_access.c
 *		Could the clients of the primary log in at the other nodes too?
 *
 * Compares the answers of pg_leader_get_access(), which sql/sql_access.c describes.  A replica
 * may serve other clients, and does not become the primary, so its differences are notices.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"

/*
 * The query for a server's rules and certificates.  Until the extension is
 * updated to 0.5, it leaves out the newer kinds of rows, so that the command
 * warns of no more than version 0.4 did.
 */
static const char *const access_query =
"SELECT kind, place, value FROM pg_leader_get_access()"
CTL_SINCE("0.5", "", " WHERE kind NOT IN ('unloaded', 'trust')");

typedef enum AccessColumn
{
	ACCESS_KIND,
	ACCESS_PLACE,
	ACCESS_VALUE
} AccessColumn;

static const char *
field(const CtlCheck *check, int server, int row, AccessColumn column)
{
	return PQgetvalue(check->ctl->nodes[server].result, row, column);
}

/*
 * Returns the first row of the server's answer, starting at "row", that has
 * this kind and, unless "value" is NULL, this value.  Returns CTL_NONE if
 * there is none.
 */
static int
find_row(const CtlCheck *check, int server, int row, const char *kind, const char *value)
{
	const CtlNode *node = &check->ctl->nodes[server];

	for (; node->state == CTL_ANSWERED && row < PQntuples(node->result); row++)
	{
		if (strcmp(field(check, server, row, ACCESS_KIND), kind) == 0 &&
			(!value || strcmp(field(check, server, row, ACCESS_VALUE), value) == 0))
			return row;
	}
	return CTL_NONE;
}

bool
ctl_check_may_become_primary(const CtlCheck *check, int server)
{
	return check->servers[server].is_member &&
		check->membership.members[check->servers[server].node_id].wanted == RAFT_NODE_VOTER;
}

/* ----------
 * Rules
 * ----------
 */

/*
 * Returns the next row after "row" in the server's answer that has an
 * authentication rule of this kind ("hba" or "ident"), or CTL_NONE.
 * Duplicates of an earlier rule are skipped, since they have no effect.
 */
static int
next_rule(const CtlCheck *check, int server, int row, const char *kind)
{
	do
		row = find_row(check, server, row + 1, kind, NULL);
	while (row != CTL_NONE && find_row(check, server, 0, kind, field(check, server, row, ACCESS_VALUE)) != row);
	return row;
}

/*
 * Describes the first difference between the authentication rules of "server"
 * and those of "model", of this kind ("hba" or "ident").  Returns NULL if
 * there is none.
 */
static const char *
find_difference(CtlCheck *check, int server, int model, const char *kind)
{
	int			own = CTL_NONE;
	int			wanted = CTL_NONE;

	for (;;)
	{
		own = next_rule(check, server, own, kind);
		wanted = next_rule(check, model, wanted, kind);
		if (wanted != CTL_NONE &&
			find_row(check, server, 0, kind, field(check, model, wanted, ACCESS_VALUE)) == CTL_NONE)
			return ctl_check_text(check, "it lacks the rule in %s there", field(check, model, wanted, ACCESS_PLACE));
		if (own == CTL_NONE)
			return NULL;
		if (find_row(check, model, 0, kind, field(check, server, own, ACCESS_VALUE)) == CTL_NONE)
			return ctl_check_text(check, "it has an additional rule in %s", field(check, server, own, ACCESS_PLACE));
		if (find_row(check, model, 0, kind, field(check, server, own, ACCESS_VALUE)) != wanted)
			return ctl_check_text(check, "the order of the rules differs from %s on",
								  field(check, server, own, ACCESS_PLACE));
	}
}

/*
 * Adds a finding if the server's rules of this kind ("hba" or "ident") differ
 * from those of the server "model".
 */
static void
compare_rules(CtlCheck *check, int server, int model, const char *kind, FindingCode code)
{
	const char *difference = find_difference(check, server, model, kind);
	Finding    *finding;

	if (!difference)
		return;
	finding = ctl_check_add(check, code, server, CTL_NONE,
							ctl_check_text(check, "its pg_%s.conf differs from that of node %d: %s",
										   kind, check->servers[model].node_id, difference));
	if (!ctl_check_may_become_primary(check, server))
		finding->severity = SEVERITY_NOTICE;
}

static void
add_unloaded(CtlCheck *check, FindingCode code, int server, int row)
{
	const char *files = field(check, server, row, ACCESS_PLACE);

	ctl_check_add(check, code, server, CTL_NONE,
				  ctl_check_text(check, "%s has changed since it was loaded", files));
}

/*
 * Adds a finding if the server's pg_hba.conf or pg_ident.conf has an error,
 * or has changed since it was loaded.  In each case, the rules that the
 * server applies are not the ones in the file, which we compare between the
 * nodes.
 */
static void
check_files(CtlCheck *check, int server)
{
	int			row;

	if ((row = find_row(check, server, 0, "error", NULL)) != CTL_NONE)
		ctl_check_add(check, FINDING_HBA_ERROR, server, CTL_NONE,
					  ctl_check_text(check, "%s has an error, so the file cannot be loaded",
									 field(check, server, row, ACCESS_PLACE)));
	else if ((row = find_row(check, server, 0, "changed", NULL)) != CTL_NONE)
		ctl_check_add(check, FINDING_HBA_NOT_LOADED, server, CTL_NONE,
					  ctl_check_text(check, "\"%s\" has changed since it was loaded",
									 field(check, server, row, ACCESS_PLACE)));
	else if ((row = find_row(check, server, 0, "unloaded", "rules")) != CTL_NONE)
		add_unloaded(check, FINDING_HBA_NOT_LOADED, server, row);
}

/* ----------
 * Certificates
 * ----------
 */

/*
 * Does the certificate of some voter get this verdict from its server?  For
 * example, "own" means that the certificate is for the node's own name.
 */
static bool
does_voter_have(const CtlCheck *check, const char *verdict)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (ctl_check_may_become_primary(check, server) &&
			find_row(check, server, 0, "certificate", verdict) != CTL_NONE)
			return true;
	}
	return false;
}

/*
 * Adds a finding about the server's certificate, by the verdict that the
 * server has returned: "own" if it is for the node's own name, "other" if it
 * is for another name, "default" for a self-signed default, "" if unknown,
 * and otherwise a phrase for its defect.  We do not know what clients verify.
 * If no node has a certificate for its own name, they probably use a shared
 * name, or verify none.  So a wrong name is a warning only if some voter has
 * a better certificate.
 */
static void
check_certificate(CtlCheck *check, int server, const char *path, const char *verdict)
{
	bool		is_default = strcmp(verdict, "default") == 0;
	bool		is_worse = does_voter_have(check, "own") || (is_default && does_voter_have(check, "other"));
	Finding    *finding;

	if (strcmp(verdict, "own") == 0 || (is_default && !is_worse))
		return;
	if (is_default || strcmp(verdict, "other") == 0)
	{
		finding = ctl_check_add(check, FINDING_CERTIFICATE_NAME, server, CTL_NONE,
								ctl_check_text(check, "its certificate \"%s\" is %s", path,
											   is_default ? "a self-signed default" :
											   "neither for its address nor for its host's name"));
		if (!is_worse || !ctl_check_may_become_primary(check, server))
			finding->severity = SEVERITY_NOTICE;
	}
	else if (verdict[0] != '\0')
		ctl_check_add(check, FINDING_CERTIFICATE_INVALID, server, CTL_NONE,
					  ctl_check_text(check, "its certificate \"%s\" is %s", path, verdict));
	else
	{
		finding = ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE, "could not check its certificate");
		finding->check = "certificate";
		finding->action = ACTION_LISTEN_FOR_TLS;
	}
}

/*
 * Adds findings if the server's certificate or its trusted authorities have
 * changed on disk since they were loaded.  A newer certificate file is only a
 * notice, since the certificate that is being served is checked separately.
 */
static void
check_unloaded_files(CtlCheck *check, int server)
{
	int			row;

	if ((row = find_row(check, server, 0, "unloaded", "authorities")) != CTL_NONE)
		add_unloaded(check, FINDING_CERTIFICATE_NOT_LOADED, server, row);
	if ((row = find_row(check, server, 0, "unloaded", "certificate")) != CTL_NONE &&
		(find_row(check, server, 0, "certificate", "own") != CTL_NONE ||
		 find_row(check, server, 0, "certificate", "other") != CTL_NONE))
		ctl_check_add(check, FINDING_CERTIFICATE_NOT_LOADED, server, CTL_NONE,
					  ctl_check_text(check, "it does not serve the certificate that is in \"%s\" now",
									 field(check, server, row, ACCESS_PLACE)))->severity = SEVERITY_NOTICE;
}

/*
 * Adds a finding for each of the server's "trust" rows, which describe how it
 * verifies client certificates, that differs from that of the reference
 * server "model".  The rows can be compared in pairs, as a server has either
 * none or all, in a fixed order.
 */
static void
compare_trust(CtlCheck *check, int server, int model)
{
	int			own = CTL_NONE;
	int			wanted = CTL_NONE;

	while ((own = find_row(check, server, own + 1, "trust", NULL)) != CTL_NONE &&
		   (wanted = find_row(check, model, wanted + 1, "trust", NULL)) != CTL_NONE)
	{
		Finding    *finding;

		if (strcmp(field(check, server, own, ACCESS_VALUE), field(check, model, wanted, ACCESS_VALUE)) == 0)
			continue;
		finding = ctl_check_add(check, FINDING_AUTHORITIES_DIFFER, server, CTL_NONE,
								ctl_check_text(check, "it verifies client certificates by other %s than node %d",
											   field(check, server, own, ACCESS_PLACE), check->servers[model].node_id));
		if (!ctl_check_may_become_primary(check, server))
			finding->severity = SEVERITY_NOTICE;
	}
}

/*
 * Checks the authentication rules and the TLS certificates of all servers.
 * They are compared with those of a reference server, "model": the leader, or
 * if that does not answer, the first server that does.
 */
void
ctl_check_access(CtlCheck *check)
{
	int			model = ctl_check_leader_server(check);

	ctl_check_ask_probed(check, "hba", access_query);
	for (int server = 0; server < check->ctl->count; server++)
	{
		int			row = find_row(check, server, 0, "certificate", NULL);

		if (check->ctl->nodes[server].state != CTL_ANSWERED)
			continue;
		if (model == CTL_NONE || check->ctl->nodes[model].state != CTL_ANSWERED)
			model = server;
		check_files(check, server);
		compare_rules(check, server, model, "hba", FINDING_HBA_DIFFERS);
		compare_rules(check, server, model, "ident", FINDING_IDENT_DIFFERS);
		if (row != CTL_NONE)
			check_certificate(check, server, field(check, server, row, ACCESS_PLACE),
							  field(check, server, row, ACCESS_VALUE));
		check_unloaded_files(check, server);
		compare_trust(check, server, model);
	}
}

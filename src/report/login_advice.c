/*-------------------------------------------------------------------------
 *
 * login_advice.c
 *		Advises what to do if this node cannot log in at another for replication.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/finding.h"
#include "report/login_advice.h"

const char *
login_cause(LoginFailure failure)
{
	return failure == LOGIN_FAILURE_UNREACHED || failure == LOGIN_FAILURE_NOT_LISTENING ||
		failure == LOGIN_FAILURE_TIMEOUT ? ", as its TCP port is blocked or closed" : NULL;
}

char *
login_advice(LoginFailure failure, int port)
{
	const char *tcp_port = port != 0 ? psprintf("TCP port %d", port) : "PostgreSQL's TCP port";
	const char *opening = psprintf("Open %s on that node for this node in the firewall, as with "
								   "\"iptables -I INPUT -p tcp -s THIS_HOST --dport %s -j ACCEPT\".",
								   tcp_port, port != 0 ? psprintf("%d", port) : "PORT");

	switch (failure)
	{
		case LOGIN_FAILURE_UNREACHED:
		case LOGIN_FAILURE_TIMEOUT:
			return psprintf("%s  If it is open, see whether that server hangs.", opening);
		case LOGIN_FAILURE_SLOW:
			return pstrdup("That server is slow or hangs: see its server log, and the load of its host.");
		case LOGIN_FAILURE_NETWORK:
			return psprintf("%s  If it is open, see what this node's primary_conninfo demands of TLS.", opening);
		case LOGIN_FAILURE_NOT_LISTENING:
			return psprintf("Start that node's server with \"pg_ctl start\", or have it listen on %s with "
							"listen_addresses.  If it does, open that port in the firewall.", tcp_port);
		case LOGIN_FAILURE_NOT_READY:
			return pstrdup("That server is starting or stopping.  Wait, or see its server log.");
		case LOGIN_FAILURE_EXHAUSTED:
			return pstrdup("End the sessions that hold many locks or much memory on that node.");
		case LOGIN_FAILURE_FULL:
			return pstrdup("End some sessions on that node, or raise max_connections on all nodes.");
		case LOGIN_FAILURE_NO_WAL_SENDER:
			return pstrdup("Raise max_wal_senders on all nodes, and restart them: run "
						   "\"pg_leaderctl config set max_wal_senders=N\" and \"pg_leaderctl restart --pending\".");
		case LOGIN_FAILURE_NO_RULE:
		case LOGIN_FAILURE_IDENTITY:
			return pstrdup("Admit this node for replication in pg_hba.conf of that node, "
						   "and run \"SELECT pg_reload_conf()\" there.");
		case LOGIN_FAILURE_ROLE:
			return pstrdup("Run \"pg_leaderctl repair-login\" on the leader's host.  If primary_conninfo has a role of "
						   "your own, run \"ALTER ROLE NAME LOGIN\" on the primary instead.");
		case LOGIN_FAILURE_PASSWORD:
			return pstrdup("If only this node fails, correct its password file: run \"pg_leaderctl join FILE\" here, "
						   "with another node's join file.  If the role's password was changed or has expired, run "
						   "\"pg_leaderctl repair-login\" on the leader's host.");
		case LOGIN_FAILURE_CERTIFICATE:
		case LOGIN_FAILURE_TLS:
			return pstrdup("Check the certificates of both nodes, and the TLS parameters in "
						   "primary_conninfo on this node.");
		default:
			return pstrdup(finding_kinds[FINDING_LOGIN_FAILED].remedy);
	}
}

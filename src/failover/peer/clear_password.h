/*-------------------------------------------------------------------------
 *
 * clear_password.h
 *		Decides whether this node may refuse to send the nodes' password in clear.
 *
 * This guards the logins that are not bound (binding.h), because an upgrade is under way or the user has declined that.
 *
 * Whatever listens at the port of a stopped member could ask for that password.  libpq refuses with require_auth,
 * but that must not break a login by "password", LDAP or PAM that an administrator has chosen on any node.  So each
 * node says in its signed reports (wire/value_report.h) whether its pg_hba.conf may ask in clear.  While none does,
 * the file STATE_REQUIRE_AUTH_NAME exists.  The postmaster and pg_leaderctl can see a file too, and it outlasts
 * a restart during which a member is down.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLEAR_PASSWORD_H
#define PG_LEADER_CLEAR_PASSWORD_H

/* Renews this node's report after a reload, and creates or removes the file.  For each turn of the launcher. */
extern void clear_password_watch(void);

#endif							/* PG_LEADER_CLEAR_PASSWORD_H */

/*-------------------------------------------------------------------------
 *
 * own_certificate.h
 *		Gives each node TLS, with a certificate of its own if the administrator has provided none.
 *
 * The nodes' logins are bound to their TLS sessions (binding.h), which needs no authority.  So a node that has no
 * fixed list, or that logs in as NODE_ROLE, or has done so, runs with "ssl" on, whatever its files say.  Without a
 * certificate, it has a self-signed one from its state directory.  That is made anew at each start, so it can be
 * neither lost nor damaged, and no copy of a node shares its key.
 *
 * None of this is written into the configuration files.  A backup, a clone and a server that has left therefore never
 * depend on a file that they lack.  A certificate that the administrator provides later takes over at a reload,
 * unless channel binding could not use it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OWN_CERTIFICATE_H
#define PG_LEADER_OWN_CERTIFICATE_H

/* Returns whether this server runs with "ssl" on, whatever its files say.  For any process. */
extern bool own_certificate_forces_tls(void);

/* Turns TLS on.  For the postmaster's start, which it never makes fail. */
extern void own_certificate_install(void);

/* Returns whether ssl_cert_file names the node's own certificate.  For any process. */
extern bool own_certificate_is_used(void);

/*
 * Chooses between the node's own certificate and the administrator's, as the postmaster does at each reload.  This is
 * for a process that has begun before that reload, and wants to know which one the server presents.
 */
extern void own_certificate_choose(void);

#endif							/* PG_LEADER_OWN_CERTIFICATE_H */

/*-------------------------------------------------------------------------
 *
 * source.h
 *		The primary of the cluster that a server is to join, and what is taken from it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SOURCE_H
#define CTL_SOURCE_H

#include "bin/node/node_setup.h"

typedef struct CtlSource
{
	PGconn	   *connection;
	const char *host;
	int			port;
	const char *server;			/* both, for messages */
	const char *system_identifier;
	uint32		timeline;
	const char *history;		/* the timeline's history file */
	PGresult   *configuration;	/* of pg_leader_get_configuration() */
} CtlSource;

/* Finds the primary, and checks the logins there and the secret. */
extern CtlSource *ctl_source_find(const CtlSetup *setup);

/* For pg_basebackup; without the password. */
extern char *ctl_source_conninfo(const CtlSource *source, const CtlLocal *local);

/* Fail unless datagrams of that socket reach the primary, and the other way round. */
extern void ctl_source_check_sending(const CtlSource *source, const CtlSetup *setup, int fd);
extern void ctl_source_check_receiving(const CtlSource *source, const CtlSetup *setup, int fd);

#endif							/* CTL_SOURCE_H */

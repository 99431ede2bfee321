/*-------------------------------------------------------------------------
 *
 * config_session.h
 *		Tries new shared values in one session, before any client gets them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_SESSION_H
#define PG_LEADER_CONFIG_SESSION_H

#include "failover/shared_config/config_store.h"

/*
 * Backend, or child of a worker: why a session of this server could not work with the values in which
 * those files differ from the present ones.  NULL if it could, or if that cannot be found out.
 */
extern const char *config_session_find_problem(const ConfigFiles *files);

#endif							/* PG_LEADER_CONFIG_SESSION_H */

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
 * Logs in to this server with the values in which those files differ from the current ones, and runs a
 * few queries.  Returns why a session could not work with the values, or NULL if it could, or if that
 * cannot be found out.  For a backend, or a child of a worker.
 */
extern const char *config_session_find_problem(const ConfigFiles *files);

#endif							/* PG_LEADER_CONFIG_SESSION_H */

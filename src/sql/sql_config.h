/*-------------------------------------------------------------------------
 *
 * sql_config.h
 *		What a change of the shared configuration has in common with a restart, and with the views.
 *
 * These functions are for the files of this folder, and run in any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CONFIG_H
#define PG_LEADER_SQL_CONFIG_H

#include "failover/shared_config/config_files.h"
#include "sql/sql_config_store.h"

/* Raises an error unless this server is a node with data in a cluster with failover. */
extern void sql_config_check_failover(void);

/*
 * Returns whether the stored version of the cluster-wide configuration is recent enough to be
 * undone, and has its predecessor saved.  The time difference may be negative, because after a
 * failover it spans the clocks of two hosts.
 */
extern bool sql_config_may_undo(const StoredConfig *stored);

/*
 * Returns the contents that this node's configuration files would have with the given cluster-wide
 * settings and pg_hba.conf rules, in UTF-8.
 */
extern ConfigFiles sql_config_files_of(const SharedConfig *config);

/*
 * Initializes *config from the cluster-wide parts of this node's configuration files, when the
 * database has no shared configuration.  The nodes keep those files if the extension is dropped or
 * downgraded to 0.3, and the next change has to build on them.
 */
extern void sql_config_adopt_files(SharedConfig *config);

#endif							/* PG_LEADER_SQL_CONFIG_H */

/*-------------------------------------------------------------------------
 *
 * sql_config_store.h
 *		The shared configuration in the database.
 *
 * Any backend.  Texts are in the database's encoding.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CONFIG_STORE_H
#define PG_LEADER_SQL_CONFIG_STORE_H

#include "datatype/timestamp.h"
#include "failover/shared_config/config_files.h"

typedef struct StoredConfig
{
	SharedConfig config;
	const char *former_settings;	/* NULL: this version cannot be undone */
	const char *former_hba;
	const char *refusal;		/* why this version undoes the one before; or
								 * NULL */
	TimestampTz changed_at;
	int64		transaction;	/* that may still add to this version; or 0 */

	/* A proposal expires so long after changed_at.  0: this is no proposal. */
	int64		lifetime_us;

	/* The last version that was undone, or 0.  Later changes keep these two. */
	int64		undone_version;
	const char *undone_reason;
} StoredConfig;

/* The last commit's, whatever the isolation level is.  An expired proposal appears as undone. */
extern StoredConfig sql_config_store_load(void);

/* The lock for a change lasts until the transaction ends, or until it is released. */
extern void sql_config_store_lock(void);
extern void sql_config_store_unlock(void);

/* The version that takes this one back. */
extern StoredConfig sql_config_store_undo(const StoredConfig *stored, const char *reason);

/* Under the lock.  The caller has checked the user's rights. */
extern void sql_config_store_save(const StoredConfig *stored);

/* Has the nodes fetch the configuration when this transaction commits, as saving it does. */
extern void sql_config_store_announce(void);

/* Postmaster, in _PG_init(), before write_gate_install(): lets DROP EXTENSION succeed. */
extern void sql_config_store_install(void);

#endif							/* PG_LEADER_SQL_CONFIG_STORE_H */

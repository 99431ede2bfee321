/*-------------------------------------------------------------------------
 *
 * sql_config_store.h
 *		Stores the shared configuration in the database.
 *
 * These functions run in any backend.  Texts are in the database's encoding.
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
	const char *former_settings;	/* the previous version's; NULL: this one
									 * cannot be undone */
	const char *former_hba;
	const char *refusal;		/* why this version undoes the previous one;
								 * or NULL */
	TimestampTz changed_at;
	int64		transaction;	/* the transaction that may still add to this
								 * version; or 0 */

	/*
	 * A proposal expires this long after changed_at. 0 means that this
	 * version is no proposal.
	 */
	int64		lifetime_us;

	/*
	 * The last version that was undone, or 0, and the reason.  Later changes
	 * keep both.
	 */
	int64		undone_version;
	const char *undone_reason;
} StoredConfig;

/*
 * Returns the configuration as of the last commit, whatever the isolation level is.  An expired
 * proposal appears as undone.
 */
extern StoredConfig sql_config_store_load(void);

/*
 * Acquire and release the lock that serializes changes of the shared configuration.  The end of the
 * transaction releases it too.
 */
extern void sql_config_store_lock(void);
extern void sql_config_store_unlock(void);

/*
 * Returns the next version, which undoes "stored" by restoring its predecessor's contents.  Does
 * not save it.
 */
extern StoredConfig sql_config_store_undo(const StoredConfig *stored, const char *reason);

/*
 * Saves the configuration in the current transaction.  The caller must hold the lock, and must have
 * checked the user's privileges.
 */
extern void sql_config_store_save(const StoredConfig *stored);

/*
 * Arranges for the nodes to fetch the configuration when this transaction commits.
 * sql_config_store_save() does this too.
 */
extern void sql_config_store_announce(void);

/*
 * Installs the hook that lets DROP EXTENSION succeed although a configuration is stored, and that
 * encrypts that configuration when the extension is updated.  The postmaster calls this in _PG_init(),
 * before write_gate_install().
 */
extern void sql_config_store_install(void);

#endif							/* PG_LEADER_SQL_CONFIG_STORE_H */

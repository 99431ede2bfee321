/*-------------------------------------------------------------------------
 *
 * setting_list.h
 *		The settings of this process, in a form that can be compared between nodes.
 *
 * They are the server's only in a background worker that has not connected to a database.
 * The process needs a resource owner, and shared memory for the key of the digests.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_LIST_H
#define PG_LEADER_SETTING_LIST_H

#include "common/sha2.h"
#include "nodes/pg_list.h"

#define SETTING_TEXT_SIZE		256
#define KEYED_DIGEST_SIZE		(2 * PG_SHA256_DIGEST_LENGTH + 1)

/* What it means if two nodes differ in a setting. */
typedef enum SettingKind
{
	SETTING_OF_HOST,			/* nothing */
	SETTING_OF_TUNING,			/* speed or logs change with a failover */
	SETTING_OF_CLUSTER,			/* replication, the archive or elections do */
	SETTING_OF_APPLICATIONS		/* what clients get does */
} SettingKind;

/* It has no pointers, so that it can be passed to another process. */
typedef struct ListedSetting
{
	char		name[SETTING_TEXT_SIZE];
	SettingKind kind;
	bool		is_default;		/* it has its built-in value */
	bool		is_public;		/* it cannot hold a secret */
	char		shown[SETTING_TEXT_SIZE];	/* if so; may be cut off */
	char		comparand[KEYED_DIGEST_SIZE];	/* equal for values that mean
												 * the same */
} ListedSetting;

/* All of them, including placeholders, as pointers to ListedSetting. */
extern List *setting_list_read(void);

/* A digest of those that applications get, and that a reload can change.  Never 0. */
extern uint64 setting_list_digest(void);

/* Do two such digests show a difference?  0 stands for one that is not known. */
extern bool setting_list_digests_differ(uint64 one, uint64 other);

/*
 * Members of pg_monitor must not be able to test guesses of a secret.  So this digest is keyed by
 * the nonce in pg_control, which is secret, and the same in all copies of a database.
 */
extern char *setting_list_keyed_digest(const char *text);

#endif							/* PG_LEADER_SETTING_LIST_H */

/*-------------------------------------------------------------------------
 *
 * setting_list.h
 *		The settings of this process, in a form that can be compared between nodes.
 *
 * This process's settings are those of the server only in a background worker that has not connected to a
 * database.  The process needs a resource owner, and shared memory for the key of the digests.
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
	SETTING_OF_HOST,			/* nothing; each host has its own */
	SETTING_OF_TUNING,			/* a failover changes speed or logs */

	/* A failover changes how replication, the archive or elections work. */
	SETTING_OF_CLUSTER,

	/* A failover changes what clients get. */
	SETTING_OF_APPLICATIONS
} SettingKind;

/* One setting, ready for comparison.  It has no pointers, so that it can be passed to another process. */
typedef struct ListedSetting
{
	char		name[SETTING_TEXT_SIZE];
	SettingKind kind;
	bool		is_default;		/* the value is the built-in one, or its
								 * extension has computed it */
	bool		is_public;		/* the value cannot hold a secret */

	/* The value, possibly truncated, if is_public; otherwise empty. */
	char		shown[SETTING_TEXT_SIZE];

	/*
	 * The text to compare between nodes.  It is the same for values that mean
	 * the same, and is a keyed digest for strings.
	 */
	char		comparand[KEYED_DIGEST_SIZE];
} ListedSetting;

/* Returns all settings, including placeholders, as a list of pointers to ListedSetting. */
extern List *setting_list_read(void);

/*
 * Returns a digest of the settings that affect applications and that a reload can change.  It is never 0.
 * Values that extensions have computed for themselves count only "with_computed".
 */
extern uint64 setting_list_digest(bool with_computed);

/*
 * Returns whether two results of setting_list_digest() show a difference. 0 stands for an unknown digest,
 * which shows none.
 */
extern bool setting_list_digests_differ(uint64 one, uint64 other);

/*
 * Returns a keyed digest of a text, in hexadecimal.  The key keeps members of pg_monitor from testing guesses
 * of a secret against the digest.  It is the nonce in pg_control, which is secret, and the same in all copies
 * of a database.
 */
extern char *setting_list_keyed_digest(const char *text);

#endif							/* PG_LEADER_SETTING_LIST_H */

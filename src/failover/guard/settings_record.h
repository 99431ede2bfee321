/*-------------------------------------------------------------------------
 *
 * settings_record.h
 *		Records this node's own settings outside its data directory.
 *
 * A restore replaces postgresql.auto.conf, and perhaps all other configuration files, with those of the node that the
 * backup is of.  With the record, pg_leaderctl can put this node's settings back (bin/node/own_settings.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTINGS_RECORD_H
#define PG_LEADER_SETTINGS_RECORD_H

/* Writes STATE_OWN_SETTINGS_NAME if the configuration files have changed, and have no errors.  For the launcher. */
extern void settings_record_renew(void);

#endif							/* PG_LEADER_SETTINGS_RECORD_H */

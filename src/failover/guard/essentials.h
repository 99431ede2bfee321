/*-------------------------------------------------------------------------
 *
 * essentials.h
 *		Finds out whether the configuration files have lost a setting without which the server is no member.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ESSENTIALS_H
#define PG_LEADER_ESSENTIALS_H

#define ESSENTIALS_LIBRARIES	"shared_preload_libraries"

/* Is pg_leader in that list? */
extern bool essentials_has_library(const char *value);

/*
 * The name of a setting that makes this server a member, and that the files no longer
 * have, or turn off.  NULL: there is none, or the files have errors, with which
 * PostgreSQL neither reloads nor starts.
 */
extern const char *essentials_find_loss(void);

extern const char *essentials_find_loss_by(const char *name, const char *value);
extern void essentials_remember(void);

#endif							/* PG_LEADER_ESSENTIALS_H */

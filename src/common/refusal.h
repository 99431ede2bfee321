/*-------------------------------------------------------------------------
 *
 * refusal.h
 *		Why a change of the membership has failed, for pg_leaderctl.
 *
 * Most of these errors have one SQLSTATE, which is released.  So since version 0.4, the field for
 * the name of a constraint has one of these words.  They must not change.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REFUSAL_H
#define PG_LEADER_REFUSAL_H

#define REFUSAL_NOT_LEADER		"not_leader"
#define REFUSAL_PAUSED			"paused_without_leader"
#define REFUSAL_NOT_STORED		"membership_not_stored"
#define REFUSAL_NO_SUCH_NODE	"no_such_node"
#define REFUSAL_NODE_LEADS		"node_leads"
#define REFUSAL_MIN_COPIES		"min_copies"
#define REFUSAL_HAS_LEADER		"cluster_has_leader"
#define REFUSAL_OTHER			"other"

/* The same for a change of the shared configuration, since version 0.5. */
#define REFUSAL_OVERRIDDEN		"overridden_value_fails"
#define REFUSAL_UNDONE			"change_undone"

#endif							/* PG_LEADER_REFUSAL_H */

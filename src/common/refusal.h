/*-------------------------------------------------------------------------
 *
 * refusal.h
 *		The codes by which the server tells pg_leaderctl why it has refused a change of the
 *		membership.
 *
 * Most of these errors share one SQLSTATE, which cannot change since it has been released.  So from
 * version 0.4 on, the error's field for the name of a constraint carries one of these words.  They
 * must not change either.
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

/* The codes for a refused change of the shared configuration, from version 0.5 on. */
#define REFUSAL_OVERRIDDEN		"overridden_value_fails"
#define REFUSAL_UNDONE			"change_undone"

#endif							/* PG_LEADER_REFUSAL_H */

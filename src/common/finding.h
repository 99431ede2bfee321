/*-------------------------------------------------------------------------
 *
 * finding.h
 *		A finding: one thing that is wrong with a node or its cluster, as a record.
 *
 * A server makes its list of findings whenever it is asked (sql/sql_findings.c).  Most are
 * derived at that moment from what the ticker has published, by the files of report/.  A fact
 * that only one process can know, such as why a login has failed, is posted by that process in shared
 * memory.  The view pg_leader_findings shows the list; the column "note", the HTTP endpoint
 * and the metrics are rendered from it; and pg_leaderctl reads it back from the view.
 *
 * Findings that need a probe, or a comparison of nodes, are made only on request: by pg_leader_check()
 * (sql/sql_check.c) and by "pg_leaderctl check" (bin/check/check.h).  The records are the same.
 *
 * A finding is data: its code, its node, the other node, what was seen, and an action.  Programs decide by these,
 * and by the properties of the code in finding_list.h.  The words of a remedy are made last, by remedy.h.  The text is
 * for people, with one exception: pg_leaderctl 0.3 looks for phrases in the note.  bin/cluster/old_words.c lists
 * these, and they must not be reworded.
 *
 * Used by the server and by pg_leaderctl.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FINDING_H
#define PG_LEADER_FINDING_H

#include "common/login_failure.h"

/* How serious a finding is, from the worst down.  Scripts depend on the names in severity_names. */
typedef enum Severity
{
	SEVERITY_CRITICAL,			/* a failover might fail or lose commits */
	SEVERITY_WARNING,			/* needs attention */
	SEVERITY_UNKNOWN,			/* could not be checked */
	SEVERITY_NOTICE				/* affects neither the column "note" nor an
								 * exit status */
} Severity;

#define SEVERITIES		(SEVERITY_NOTICE + 1)

extern const char *const severity_names[SEVERITIES];

typedef enum FindingCode
{
#define FINDING(symbol, ...) symbol,
#include "common/finding_list.h"
#undef FINDING
	FINDING_CODES				/* the number of codes; also stands for a code
								 * that this version does not know */
} FindingCode;

/* A server's own list can have only the codes below this one.  The others are found only by a check. */
#define FINDING_SERVER_CODES	FINDING_NOT_CHECKED

/*
 * What to do about a finding.  A value below ACTION_NONE is the code of a finding, and stands for the usual remedy
 * of that kind.
 */
typedef enum FindingAction
{
	ACTION_NONE = FINDING_CODES,
#define ACTION(symbol, ...) symbol,
#include "common/action_list.h"
#undef ACTION
	FINDING_ACTIONS
} FindingAction;

#define ACTION_OF(code)	((FindingAction) (code))

/*
 * The topics of findings that only one process can know, in the order in which the column "note"
 * shows them.  Each topic holds at most one finding.  Its usual code names it in "topics".
 */
typedef enum NoteTopic
{
	NOTE_STANDBY = 0,			/* why this standby does not follow */
	NOTE_CONFIGURATION,			/* what the configuration files have lost */
	NOTE_START,					/* why this server could not start again */
	NOTE_NEEDED_SETTINGS,		/* which of their values do not suit a node */
	NOTE_SHARED_CONFIG,			/* why this node lacks the shared
								 * configuration */
	NOTE_PROPOSAL,				/* an unconfirmed change of that configuration */
	NOTE_SERVICE,				/* why this server cannot serve */
	NOTE_STANDSTILL,			/* why nothing commits */
	NOTE_SLOW_SERVICE,			/* why its commits or sessions are slow */
	NOTE_SLOW_VOLUMES,			/* which of its volumes are slow */
	NOTE_LOGIN,					/* why this node cannot log in at another */
	NOTE_DIFFERENCE,			/* a setting that differs between nodes */
	NOTE_SWITCHOVER,			/* what a switchover waits for */
	NOTE_RESTART,				/* what a restart waits for, or who restarts */
	NOTE_KEPT_WAL,				/* members for which no WAL is kept */
	NOTE_SLOT_COPIES,			/* why a replication slot does not fail over */
	NOTE_SLOT_WAL,				/* WAL that a copied slot lacks */
	NOTE_UNUSED_SLOTS,			/* a slot that was left here, or forgotten */
	NOTE_TABLESPACES,			/* tablespaces that are not at their locations */
	NOTE_REJOIN,				/* what would make a rejoin fail */
	NOTE_HTTP,					/* why the HTTP worker does not listen, or
								 * keeps an old certificate; also used without
								 * failover */
	NOTE_STATISTICS,			/* an unfinished renewal of the statistics */
	NOTE_HELD_WAL,
	NOTE_ARCHIVE
} NoteTopic;

#define NOTE_TOPICS			(NOTE_ARCHIVE + 1)

#define TOPIC(topic)		(UINT64CONST(1) << (topic))

/* How far down a chain of causes and consequences a kind of finding is.  See bin/check/check_cause.c. */
typedef enum Depth
{
	DEPTH_NONE,					/* neither a cause nor a consequence */
	DEPTH_DOWN,					/* a node is gone */
	DEPTH_FAULT,				/* a fault of one server; always a cause */
	DEPTH_DATAGRAMS,			/* two nodes do not hear each other */
	DEPTH_TEST_LOGIN,			/* a login that the check tried has failed */
	DEPTH_LOGIN,				/* a login that a server needed has failed */
	DEPTH_DATA,					/* a server does not get the primary's WAL */
	DEPTH_WAIT,					/* a server waits for something */
	DEPTH_UNFIT,				/* a node is no help in a failover */
	DEPTH_REPORTED,				/* one node reports trouble of another */
	DEPTH_LEADER,				/* there is no primary */
	DEPTH_CLUSTER,				/* the cluster as a whole lacks something */
	DEPTH_REMARK				/* a remark about a node; never a cause */
} Depth;

/* When "pg_leaderctl check" omits a server's own finding, because one of its checks reports the same. */
typedef enum Coverage
{
	COVERED_NEVER,
	COVERED_BY_PROBE,			/* if the hosts are probed */
	COVERED_BY_COMPARISON,		/* if the settings of all nodes are compared */
	COVERED_BY_MEMBERSHIP,		/* if the cluster has stored its membership */
	COVERED_BY_QUORUM,			/* if the check finds too few nodes ready */
	COVERED_FOR_REPLICA			/* if the finding is about a replica */
} Coverage;

/* The host lacks something.  If the primary's host lacks it too, a failover makes nothing worse. */
#define TRAIT_OF_HOST			0x01
/* The cluster is short of nodes or copies, which is listed after the problems that lead to it. */
#define TRAIT_SHORTAGE			0x02
/* This fault of a server can make datagrams or logins fail. */
#define TRAIT_BREAKS_CONTACT	0x04
/* A disk of the node is full. */
#define TRAIT_FULL_DISK			0x08
/* The server starts no new session. */
#define TRAIT_NO_SESSION		0x10
/* This also occurs for a moment while the primary changes, or while a node returns. */
#define TRAIT_OF_TRANSITION		0x20
/* This always ends by itself within seconds. */
#define TRAIT_BRIEF				0x40
/* No write completes meanwhile.  Only a change of the leader itself excuses that. */
#define TRAIT_STOPS_WRITES		0x80
/* With TRAIT_OF_HOST: at the primary this is only a notice, as a client's role may have settings that find it. */
#define TRAIT_NOTICE_AT_PRIMARY	0x100
/* "pg_leaderctl list" shows this although it is a notice. */
#define TRAIT_ALWAYS_LISTED		0x200
/* The detail does not continue the text, and is shown in parentheses. */
#define TRAIT_DETAIL_APART		0x400
/* This puts the remedies of all other findings in doubt, and so precedes them. */
#define TRAIT_LISTED_FIRST		0x800
/* This tells of past events, which no repair can undo.  So it is not in "note", which is empty when all is well now. */
#define TRAIT_OF_PAST			0x1000

/* For so many seconds, a step of a change of primary counts as going well. */
#define FINDING_TRANSITION_S	10

/* A row of finding_list.h. */
typedef struct FindingKind
{
	const char *name;
	const char *check;			/* the name of the check that reports it */
	Severity	severity;
	const char *remedy;			/* only for remedy.c */
	Depth		depth;
	int			traits;			/* TRAIT_* flags */
	Coverage	coverage;
	FindingCode twin;			/* the code, not below FINDING_SERVER_CODES,
								 * by which a check finds the same problem on
								 * that server again; 0: none */
	uint64		topics;			/* TOPIC() of each topic whose usual code this
								 * is */
} FindingKind;

/* The last entry is empty, and stands for any code that this version does not know. */
extern const FindingKind finding_kinds[FINDING_CODES + 1];

/* In place of a node's ID: the finding concerns the cluster, or several nodes. */
#define FINDING_NO_NODE		(-1)

typedef struct Finding
{
	FindingCode code;
	Severity	severity;
	int			node_id;		/* the node that the finding concerns */
	const char *text;			/* a phrase, without a full stop */

	/*
	 * Continues the text after a colon; may be NULL.  The detail is shown
	 * only to users who have logged in.  So the messages of libpq and of
	 * other programs belong here, since an error about a connection string
	 * may quote a password.
	 */
	const char *detail;
	const char *check;			/* that of its kind, or a more specific one */

	/*
	 * For a contact that has failed: the node that could not be reached or
	 * heard, and what was seen of it.  Otherwise, FINDING_NO_NODE and
	 * LOGIN_FAILURE_NONE.
	 */
	int			other_id;
	LoginFailure seen;

	FindingAction action;		/* that of its kind, or a more specific one */
	FindingAction next_action;	/* a further or a last resort, or ACTION_NONE */
	const char *argument;		/* a value that the actions name, or that
								 * identifies the object concerned; or NULL */

	/*
	 * In pg_leaderctl, what tells apart a server's findings of one kind, or
	 * NULL.  It is the server's argument.  An older server has none, so its
	 * text stands in.
	 */
	const char *object;
} Finding;

/* A list of findings.  A zeroed structure is an empty list. */
typedef struct Findings
{
	int			count;
	Finding    *items;
} Findings;

/* Returns a finding with the severity, action and check of its kind, and no detail.  The text is not copied. */
extern Finding finding_make(FindingCode code, int node_id, const char *text);

/* Returns whether the finding's kind has one of these TRAIT_* flags. */
static inline bool
finding_has_trait(const Finding *finding, int traits)
{
	return (finding_kinds[finding->code].traits & traits) != 0;
}

/* Returns whether two findings have the same code, and concern the same object, such as a library, or none. */
extern bool finding_is_alike(const Finding *one, const Finding *other);

extern void findings_append(Findings *findings, Finding finding);

/*
 * Makes a finding as finding_make() does, and appends it to the list.  Returns the new entry, which the caller
 * may change until the list grows again.
 */
extern Finding *findings_add(Findings *findings, FindingCode code, int node_id, const char *text);

/*
 * Returns the texts and details of all findings except the notices and those with TRAIT_OF_PAST, separated by "; ".
 * It is empty if all is well.
 */
extern char *findings_note(const Findings *findings);

/* Like findings_note(), but without the details, for readers who have not logged in. */
extern char *findings_public_note(const Findings *findings);

/*
 * For code that joins the lines of an error message: does a sentence without a full stop end at "place" in "text"?
 * libpq puts its hint on the next line, after a tab.  It breaks a long hint in the same way, but in lower case.
 */
static inline bool
finding_lacks_full_stop(const char *text, const char *place)
{
	return place > text && strchr(".?!:", place[-1]) == NULL &&
		place[0] == '\n' && place[1] == '\t' && place[2] >= 'A' && place[2] <= 'Z';
}

#endif							/* PG_LEADER_FINDING_H */

/*-------------------------------------------------------------------------
 *
 * address_notes.c
 *		What the log and the column "note" say about the nodes' addresses.
 *
 * Runs in the launcher only.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>

#include "guc_values.h"
#include "members/peers.h"
#include "net/address_notes.h"
#include "net/host_names.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"

/* A problem with this node's address is logged again at this interval. */
#define TROUBLE_INTERVAL_NS		(600 * CLOCK_NS_PER_S)

/* A problem that makes this node's own address unusable. */
typedef struct Trouble
{
	uint64		since_ns;		/* when the problem began; 0 if there is none */
	uint64		told_ns;		/* when it was last logged */
	char		phrase[SHARED_NOTE_SIZE];	/* its text for the column "note" */
} Trouble;

static Trouble address_trouble; /* the own address is unreachable for others,
								 * or unknown */
static Trouble socket_trouble;	/* no socket can be bound to the address */

/* By node ID: true for a peer whose name resolves to this host, and which was never heard. */
static bool is_misled[RAFT_MAX_NODES];
static uint64 begin_ns;			/* when the nodes' names last changed */

/*
 * Records a problem with its text.  Returns true if it should be logged now: it is new, its text has
 * changed, or it was last logged TROUBLE_INTERVAL_NS ago.
 */
static bool
observe_trouble(Trouble *trouble, const char *phrase, uint64 now_ns)
{
	bool		is_same = strncmp(trouble->phrase, phrase,
								  sizeof(trouble->phrase) - 1) == 0;

	if (trouble->since_ns == 0)
		trouble->since_ns = now_ns;
	else if (is_same && now_ns - trouble->told_ns < TROUBLE_INTERVAL_NS)
		return false;
	strlcpy(trouble->phrase, phrase, sizeof(trouble->phrase));
	trouble->told_ns = now_ns;
	return true;
}

void
address_notes_loopback(int outside, uint64 now_ns)
{
	const char *host = host_names_get(guc_node_id)->name.host;
	char		text[NI_MAXHOST];

	if (!observe_trouble(&address_trouble,
						 psprintf("other hosts cannot reach this node's address \"%s\" in %s",
								  host, host_names_list()), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("other hosts cannot reach this node's address \"%s\"", host),
			 errdetail("It is a loopback address, and node %d is at \"%s\".",
					   outside,
					   peers_format_address(&host_names_get(outside)->found, text,
											sizeof(text))),
			 host_names_are_stored() ? errhint("Use pg_leader_alter_node() to set the address by which other hosts "
											   "reach this node.") :
			 errhint("In pg_leader.cluster, write the address by which other hosts reach this node.")));
}

void
address_notes_no_way(uint64 now_ns)
{
	const char *host = host_names_get(guc_node_id)->name.host;
	char		text[NI_MAXHOST];

	peers_format_address(&host_names_get(guc_node_id)->found, text, sizeof(text));
	if (!observe_trouble(&address_trouble,
						 psprintf("this node's host name \"%s\" resolves to loopback, "
								  "and there is no route to its peers",
								  host), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("could not find the address by which other hosts know node %d",
					guc_node_id),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach, "
					   "and there is no route to its peers.",
					   host, text),
			 errhint("Check this host's network.  In /etc/hosts, "
					 "give \"%s\" the address by which other hosts reach it.",
					 host)));
}

void
address_notes_learnt(const PeerAddress *own)
{
	char		own_text[NI_MAXHOST];
	char		found_text[NI_MAXHOST];

	ereport(LOG,
			(errmsg("node %d uses address \"%s\", from which this host reaches its peers",
					guc_node_id,
					peers_format_address(own, own_text,
										 sizeof(own_text))),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach.",
					   host_names_get(guc_node_id)->name.host,
					   peers_format_address(&host_names_get(guc_node_id)->found, found_text,
											sizeof(found_text))),
			 errhint("If other nodes use another address for it, give \"%s\" that address in this host's /etc/hosts.",
					 host_names_get(guc_node_id)->name.host)));
}

void
address_notes_end_own_trouble(void)
{
	memset(&address_trouble, 0, sizeof(address_trouble));
}

void
address_notes_socket(const PeerAddress *address, uint64 now_ns)
{
	int			bind_errno = errno;
	char		text[NI_MAXHOST];
	const char *phrase;

	peers_format_address(address, text, sizeof(text));
	if (bind_errno == EADDRNOTAVAIL)
		phrase = psprintf("this host does not have the node's address \"%s\"",
						  text);
	else if (bind_errno == EADDRINUSE)
		phrase = psprintf("another process uses the node's address \"%s\"",
						  text);
	else
		phrase = psprintf("the node's address \"%s\" cannot be used: %s",
						  text, strerror(bind_errno));
	if (!observe_trouble(&socket_trouble, phrase, now_ns))
		return;
	errno = bind_errno;
	ereport(WARNING,
			(errcode_for_socket_access(),
			 errmsg("could not bind UDP address \"%s\": %m", text),
			 errdetail("Node %d takes no part in elections until the address can be used.",
					   guc_node_id),
			 bind_errno == EADDRINUSE ?
			 errhint("Is another server with the same pg_leader.node_id running on this host?") :
			 bind_errno == EADDRNOTAVAIL ?
			 errhint("The address does not belong to this host.  Check pg_leader.node_id and %s, "
					 "or set pg_leader.listen_addresses to an address of this host.",
					 host_names_list()) :
			 0));
}

void
address_notes_end_socket_trouble(const PeerAddress *listen, uint64 now_ns)
{
	char		text[NI_MAXHOST];

	if (socket_trouble.since_ns == 0)
		return;
	ereport(LOG,
			(errmsg("address \"%s\" of node %d can be used, after %s",
					peers_format_address(listen, text,
										 sizeof(text)),
					guc_node_id,
					diagnosis_duration(socket_trouble.since_ns, now_ns))));
	memset(&socket_trouble, 0, sizeof(socket_trouble));
}

bool
address_notes_has_socket_trouble(void)
{
	return socket_trouble.since_ns != 0;
}

void
address_notes_look_for_misled(uint64 now_ns)
{
	static PublishedState published;
	bool		is_published = shared_state_read(&published);

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		char		text[NI_MAXHOST];
		bool		was_misled = is_misled[id];

		is_misled[id] = id != guc_node_id && host_names_get(id)->is_name && !host_names_get(id)->is_removed &&
			host_names_get(id)->found.length > 0 && peers_on_loopback(&host_names_get(id)->found) &&
			!peers_is_loopback(&host_names_get(id)->name) &&
			pg_strcasecmp(host_names_get(id)->name.host, host_names_get(guc_node_id)->name.host) != 0 &&
			now_ns - begin_ns >= SILENT_INTERVAL_NS &&
			(!is_published || published.peers[id].last_heard_ns == 0);
		if (is_misled[id] && !was_misled)
			ereport(WARNING,
					(errcode(ERRCODE_CONNECTION_EXCEPTION),
					 errmsg("host name \"%s\" of node %d resolves to this host, "
							"and no message has arrived from that node",
							host_names_get(id)->name.host, id),
					 errdetail("On this host, the name has address \"%s\".",
							   peers_format_address(&host_names_get(id)->found, text,
													sizeof(text))),
					 errhint("If node %d runs on another host, correct this host's /etc/hosts.",
							 id)));
	}
}

void
address_notes_forget_peers(uint64 now_ns)
{
	memset(is_misled, 0, sizeof(is_misled));
	begin_ns = now_ns;
}

char *
address_notes_describe(const PeerAddress *own)
{
	StringInfoData text;
	int			self = guc_node_id;

	initStringInfo(&text);
	if (host_names_own_is_unknown() ||
		(host_names_get(LISTEN_KEY)->is_name && host_names_get(LISTEN_KEY)->found.length == 0))
	{
		int			key = host_names_own_is_unknown() ? self : LISTEN_KEY;

		appendStringInfo(&text, host_names_get(key)->is_reported ?
						 "this node's host name \"%s\" cannot be resolved" :
						 "this node's host name \"%s\" is being resolved",
						 host_names_get(key)->name.host);
	}
	else if (host_names_get(self)->is_wanted && own->length == 0 && address_trouble.since_ns == 0)
		appendStringInfoString(&text, "the host names of this node's peers are being resolved");
	if (guc_port != 0 && host_names_get(self)->is_wanted && host_names_get(self)->name.port != guc_port)
	{
		diagnosis_separate(&text, 0);
		appendStringInfo(&text, "this node's address in the cluster has port %d, but pg_leader.port is %d",
						 host_names_get(self)->name.port, guc_port);
	}
	if (address_trouble.since_ns != 0)
	{
		diagnosis_separate(&text, 0);
		appendStringInfoString(&text, address_trouble.phrase);
	}
	if (socket_trouble.since_ns != 0)
	{
		diagnosis_separate(&text, 0);
		appendStringInfoString(&text, socket_trouble.phrase);
	}
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (!is_misled[id])
			continue;
		diagnosis_separate(&text, 0);
		appendStringInfo(&text, "host name \"%s\" of node %d resolves to this host",
						 host_names_get(id)->name.host, id);
	}
	return text.data;
}

/*-------------------------------------------------------------------------
 *
 * upgrade.h
 *		The state of "pg_leaderctl upgrade", and the functions that its files share.
 *
 * commands.h describes the design, and explains the terms *shadow*, *placeholder*, *kit* and *sealed*.  Each file
 * calls only those that precede it here, and upgrade.c comes last.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UPGRADE_H
#define CTL_UPGRADE_H

#include "bin/lib/wait.h"
#include "bin/server/control_file.h"
#include "bin/server/local.h"

#define NEW_VERSION		PG_MAJORVERSION_NUM

/*
 * The entries of the work directory, UPGRADE_DIRECTORY, besides the record.  The manifest is a copy of the
 * record of the node that has made the kit.  The next two hold the files of each version while these are not in
 * place.  The last has all that can be made again.
 */
#define WORK_KIT		"kit"
#define WORK_MANIFEST	"manifest"
#define WORK_OLD		"old"
#define WORK_NEW		"new"
#define WORK_SCRATCH	"scratch"

/* A file of the work directory that only takes up room; see room.c. */
#define WORK_RESERVE	"reserve"

/* The entry of the work directory that is the database's "global" while that database is sealed. */
#define WORK_SEALED		"global"

/* The data directories of the shadow, and of pg_upgrade's result. */
#define WORK_SHADOW		WORK_SCRATCH "/shadow"
#define WORK_CONVERTED	WORK_SCRATCH "/converted"

/* The path in the data directory of the file that takes up room on the volume of pg_wal; see room.c. */
#define WAL_RESERVE		"pg_wal/" VOLUME_WORK "/" WORK_RESERVE

/* From version 18 on, this setting limits the subscriptions.  Before, max_replication_slots did. */
#define ORIGINS_SETTING	"max_active_replication_origins"
#define ORIGINS_VERSION	18
#define ORIGINS_DEFAULT	10

/* How far a node has come.  These values are stored.  A database that is in place may be sealed. */
typedef enum UpgradePhase
{
	UPGRADE_NONE,
	UPGRADE_PREPARING,			/* the old database is in place */
	UPGRADE_LEAVING,			/* some of its files are in WORK_OLD, and
								 * WORK_NEW is complete */
	UPGRADE_ENTERING,			/* some of the new files are in place */
	UPGRADE_MOVING,				/* all are; some of Debian's directories have
								 * their new names */
	UPGRADE_SWITCHED,			/* the server starts with the new version */
	UPGRADE_FINAL				/* the new version has elected a primary */
} UpgradePhase;

/* What a node has durably recorded about its upgrade.  A text that is not known is empty. */
typedef struct UpgradeRecord
{
	int64		phase;
	int64		old_version;
	int64		new_version;
	const char *old_programs;	/* their directory */
	const char *log_file;
	SimpleStringList options;	/* those of the server's command line */
	int64		resumes;		/* 1 if the upgrade has paused the cluster */
	int64		was_unpaused;	/* 1 if a node other than the primary has
								 * found the cluster not paused */
	int64		is_only_voter;
	int64		checksums;		/* the version of data checksums, or 0 */
	int64		origins;		/* the value that ORIGINS_SETTING needs, or 0 */

	/* The names of each version's directory in a tablespace. */
	const char *old_space;
	const char *new_space;

	/*
	 * On Debian: the paths of the directories that get a new name, or empty,
	 * and the files in which paths have to be replaced.
	 */
	const char *old_config;
	const char *old_data;
	const char *old_node;
	SimpleStringList files;

	/* The stopped database that the kit was made from, and that node's ID. */
	const char *system_identifier;
	const char *checkpoint;
	int64		timeline;		/* 0 if the node is cloned instead */
	int64		maker;

	int64		kit_bytes;
	int64		kit_checksum;
} UpgradeRecord;

/* A member of the cluster, which may be this node, and what its server has last answered. */
typedef struct UpgradeMember
{
	struct UpgradeMember *next;
	int			id;
	char	   *host;
	int			port;			/* 0 if not known */
	bool		is_voter;		/* by the role that it is meant to have */
	bool		is_witness;
	bool		is_heard;		/* this node gets its datagrams */
	PGconn	   *connection;		/* NULL if the server does not answer */
	bool		is_greeted;		/* the session shows that this command runs */
	int			version;		/* 0 if the server does not answer */
	bool		is_primary;
	bool		is_streaming;

	/* Only ctl_upgrade_lead_obstacle() asks for these. */
	bool		is_ready;		/* its command greets this node */
	bool		has_checksums;
	bool		is_lagging;		/* it has much WAL left to replay */
} UpgradeMember;

/* The paths of the first files of relations, within a data directory. */
typedef struct UpgradeRelations
{
	char	  **paths;
	size_t		count;
} UpgradeRelations;

typedef struct Upgrade
{
	const Ctl  *ctl;
	CtlLocal   *local;			/* the server as it is now, old or new */
	CtlLocal	new_programs;	/* only for ctl_installation_program() */
	UpgradeRecord record;
	bool		is_witness;
	bool		is_supervised;	/* "pg_leaderctl run" starts the server */
	int			hold;			/* the lock that keeps "run" from that, or -1 */
	bool		greets;			/* the host is verified, which others may know */
	bool		has_room;		/* see ctl_upgrade_room_verify_data() */
	UpgradeMember *members;
	UpgradeMember *self;
	Ctl		   *roster;			/* the servers of the other members, or NULL */
	int64		retry_us;		/* when the silent ones are asked again */

	/* These are set by ctl_upgrade_read_catalogs(). */
	const char *owner;			/* the superuser that initdb has made */
	const char *encoding;
	bool		has_early_extension;	/* see early_extension.c */
	SimpleStringList libraries; /* those that are loaded only on demand */
	UpgradeRelations relations; /* those of the users, sorted */
} Upgrade;

/* upgrade/rules.c: decisions that depend on nothing but their arguments */

/* For how long the former primary has to be silent before another node campaigns in the paused cluster. */
#define MAKER_LOST_US	INT64CONST(20000000)

typedef enum UpgradeAdmission
{
	UPGRADE_ADMITTED,
	UPGRADE_OTHER_IS_UNFINISHED,
	UPGRADE_NOT_A_NODE,
	UPGRADE_NODE_IS_NEWER
} UpgradeAdmission;

/* Tells whether this program may work on a server with that record and major version. */
extern UpgradeAdmission ctl_upgrade_rules_admit(const UpgradeRecord *record, bool is_node, int version);

/* Returns the phase that a node is in, from that of its record, and from whether a whole database is in place. */
extern UpgradePhase ctl_upgrade_rules_phase(UpgradePhase recorded, bool is_whole);

/* Tells whether option --undo may stop the server.  The stopped data may still show that it is too late. */
extern bool ctl_upgrade_rules_may_undo(UpgradePhase phase, int version, bool has_new_primary);

/* Returns the value that ORIGINS_SETTING needs to keep the present limit on subscriptions, or 0. */
extern int	ctl_upgrade_rules_origins(int64 old_version, int subscriptions, int slots);

/* Returns the bytes that the data directory's volume must have free. */
extern int64 ctl_upgrade_rules_room(int64 shadow_bytes, int64 segment_bytes);

/* Returns a phrase on what keeps the primary from stopping, or NULL. */
extern char *ctl_upgrade_rules_obstacle(const Upgrade *upgrade, int min_copies);

/* Tells whether the old version can elect its primary again.  During the pause, only the former one campaigns. */
extern bool ctl_upgrade_rules_can_elect_old(const Upgrade *upgrade);

/* Tells whether this node ends the pause before the election, after the former primary has been silent so long. */
extern bool ctl_upgrade_rules_resumes_early(const Upgrade *upgrade, int64 silence_us);

/* How a running standby compares with the checkpoint of a kit.  All fields are false if it gives no answer. */
typedef struct UpgradeStanding
{
	bool		has_answered;
	bool		is_unknown;		/* it does not know its position yet */
	bool		is_ahead;		/* it has a later timeline */
	bool		has_received;
	bool		has_replayed;
} UpgradeStanding;

typedef enum UpgradeWay
{
	WAY_NONE,					/* the other node offers nothing of use */
	WAY_KIT,
	WAY_REPLAY,					/* the kit may fit later, so no clone yet */
	WAY_CLONE_AS_BEHIND,
	WAY_CLONE_FOR_CHECKSUMS,

	/* These are refusals. */
	WAY_OTHER_DATABASE,
	WAY_LATER_DATA,
	WAY_OTHER_BUILD
} UpgradeWay;

/* Tells what a standby with that record does about another node's manifest. */
extern UpgradeWay ctl_upgrade_rules_way(const UpgradeRecord *record, const UpgradeRecord *manifest,
										const UpgradeStanding *standing, bool has_new_primary);

/* What the control file and the WAL of a stopped standby show. */
typedef struct UpgradePosition
{
	const char *state;			/* in the words of pg_controldata */
	const char *checkpoint;
	int64		timeline;
	int64		checksums;
	bool		has_later_timeline;
} UpgradePosition;

typedef enum UpgradeMatch
{
	UPGRADE_MATCHES,
	UPGRADE_NOT_STOPPED_CLEANLY,
	UPGRADE_OTHER_CHECKSUMS,
	UPGRADE_OTHER_DATA
} UpgradeMatch;

/* Tells whether that standby has exactly the data from which the kit in the record was made. */
extern UpgradeMatch ctl_upgrade_rules_match(const UpgradeRecord *record, const UpgradePosition *position);

typedef enum UpgradePacking
{
	PACK_CONTENTS,
	PACK_LINK,
	PACK_OWN_LINK,				/* nothing, but the kit's maker links it */
	PACK_EMPTY_FORM,			/* the contents of its fork "_init" */
	PACK_NOTHING
} UpgradePacking;

/* Tells what the kit gets for a file of pg_upgrade's result.  "fork" is its name without the leading digits. */
extern UpgradePacking ctl_upgrade_rules_packing(const char *fork, bool is_of_placeholder, bool is_unlogged,
												bool is_witness);

/* Tells whether a kit's path stays in the data directory, or in the new version's part of a tablespace. */
extern bool ctl_upgrade_rules_may_unpack(const char *path, const char *new_space);

/* Tells whether the exchange moves that entry out of pg_wal, or into it. */
extern bool ctl_upgrade_rules_moves_wal(const char *name, bool is_out);

/* Tells whether a node forgets which database it has had when that of the given version is put in place. */
extern bool ctl_upgrade_rules_forgets_database(const UpgradeRecord *record, int64 version);

/* upgrade/work.c */

/* Returns the path of an entry of the work directory. */
extern char *ctl_upgrade_path(const Upgrade *upgrade, const char *name);

/* Returns where a file of the new database, given by its path in a data directory, waits to be put in place. */
extern char *ctl_upgrade_new_file(const Upgrade *upgrade, const char *path);

/* Removes a file or a directory that nothing needs any more.  If that fails, warns, and returns false. */
extern bool ctl_upgrade_discard(const char *path);

/* upgrade/tree.c: many files at once.  Nothing is durable before ctl_upgrade_tree_sync(). */

/* These create a directory, which may exist already, and a symbolic link. */
extern void ctl_upgrade_tree_make(const char *directory);
extern void ctl_upgrade_tree_symlink(const char *target, const char *path);

/* These create a file that must not exist, append to it, and close it. */
extern int	ctl_upgrade_tree_create(const char *path, mode_t mode);
extern void ctl_upgrade_tree_write(int fd, const char *path, const char *bytes, size_t length);
extern void ctl_upgrade_tree_close(int fd, const char *path);

/* Copies a file, unless it does not exist. */
extern void ctl_upgrade_tree_copy(const char *from, const char *to);

/* Syncs the file system of a directory. */
extern void ctl_upgrade_tree_sync(const char *directory);

/* Returns the bytes that can still be written to the file system of a directory. */
extern int64 ctl_upgrade_tree_room(const char *directory);

/* upgrade/relations.c */

/* Fills in the last fields of "upgrade" from all databases of the running server. */
extern void ctl_upgrade_read_catalogs(Upgrade *upgrade);

/* Returns whether "path" is a file, of any fork or segment, of one of these sorted relations. */
extern bool ctl_upgrade_is_of_relation(const char *path, const UpgradeRelations *relations);

extern void ctl_upgrade_add_relation(UpgradeRelations *relations, char *path);

/* Links the old files of those relations, whose sorted paths are the new version's, into WORK_NEW. */
extern void ctl_upgrade_link_relations(const Upgrade *upgrade, const UpgradeRelations *relations);

/* upgrade/node_server.c */

/*
 * These start and stop the node's server with its usual tool, which in a container is "pg_leaderctl run".  The
 * stop seals the database, and the start unseals it.
 */
extern void ctl_upgrade_start_server(Upgrade *upgrade);
extern void ctl_upgrade_stop_server(Upgrade *upgrade);

extern bool ctl_upgrade_is_sealed(const CtlLocal *server);

/* Allows a server to start again.  Does nothing unless the database is sealed. */
extern void ctl_upgrade_unseal(const Upgrade *upgrade);

/* Like ctl_control_read(), but also for a sealed database. */
extern CtlControl ctl_upgrade_control(const CtlLocal *server);

/* Returns whether the data that is in place has any WAL of a later timeline than the kit's. */
extern bool ctl_upgrade_has_later_timeline(const Upgrade *upgrade);

/* upgrade/private_server.c: the servers of WORK_SHADOW and WORK_CONVERTED */

/* Returns the server in that entry of the work directory, with the programs of its version. */
extern CtlLocal *ctl_upgrade_private_server(const Upgrade *upgrade, const char *name);

/* Writes its configuration, with which it reaches no other server and runs no background job. */
extern void ctl_upgrade_private_configure(const Upgrade *upgrade, const CtlLocal *server);

/* Starts it, waits until it accepts connections, and returns its process ID.  The second stops it cleanly. */
extern pid_t ctl_upgrade_private_start(const Upgrade *upgrade, const CtlLocal *server);
extern void ctl_upgrade_private_stop(const Upgrade *upgrade, pid_t postmaster);

/* Connects to the private server that is running. */
extern PGconn *ctl_upgrade_private_connect(const Upgrade *upgrade, const char *database);

/* Ends any server that an interrupted run has left, and removes WORK_SCRATCH like ctl_upgrade_discard(). */
extern bool ctl_upgrade_private_discard(const Upgrade *upgrade);

/* upgrade/shadow.c */

/* Returns the bytes that the shadow needs. */
extern int64 ctl_upgrade_shadow_size(const Upgrade *upgrade);

/* These make the shadow of the stopped server, and of the running one. */
extern void ctl_upgrade_shadow_stopped(const Upgrade *upgrade);
extern void ctl_upgrade_shadow_running(const Upgrade *upgrade);

/* upgrade/room.c */

/* Fails unless there is room for the copies of the catalogs.  Only the first call measures that. */
extern void ctl_upgrade_room_verify_data(Upgrade *upgrade);

/* Fails if pg_wal has a volume of its own, and that has too little room. */
extern void ctl_upgrade_room_verify_wal(const Upgrade *upgrade);

/* Returns a sentence that names a volume without room for a WAL segment, or NULL. */
extern char *ctl_upgrade_room_describe(const Upgrade *upgrade);

/* These create the reserve of pg_wal if that needs one, and both reserves. */
extern void ctl_upgrade_room_reserve_wal(const Upgrade *upgrade);
extern void ctl_upgrade_room_reserve(const Upgrade *upgrade);

/* Removes each reserve whose volume is nearly full. */
extern void ctl_upgrade_room_make(const Upgrade *upgrade);

/* upgrade/record.c */

/* Returns the record in a text, or an empty one for NULL.  The text is modified. */
extern UpgradeRecord ctl_upgrade_record_parse(char *text);
extern char *ctl_upgrade_record_format(const UpgradeRecord *record);

/* Durably writes the record, with the given phase. */
extern void ctl_upgrade_record(Upgrade *upgrade, UpgradePhase phase);

/* upgrade/survey.c */

/* Reads the membership from the local server, and asks each member's server for its state. */
extern void ctl_upgrade_survey(Upgrade *upgrade);

/* Returns the connection string with which this node logs in at a member's server. */
extern char *ctl_upgrade_conninfo(const Upgrade *upgrade, const UpgradeMember *member);

/* Returns the primary of that major version, or NULL if the last survey has found none. */
extern UpgradeMember *ctl_upgrade_primary(const Upgrade *upgrade, int version);

/* Returns whether the command of another member has a session at the local server that says it is ready. */
extern bool ctl_upgrade_is_greeted_by(const Upgrade *upgrade, const UpgradeMember *member);

/*
 * Returns a version later than this program's that another member runs, or to which its command is upgrading
 * it.  Returns 0 if there is none, or if the local server cannot tell.  Does not wait for that server.
 */
extern int	ctl_upgrade_later_version(Upgrade *upgrade);

/* Ends the pause of the cluster at that primary, if the upgrade has begun it.  This writes no record. */
extern void ctl_upgrade_resume(Upgrade *upgrade, const UpgradeMember *primary);

/* Begins a wait for the other nodes or their commands, which says at once what it is for. */
extern CtlWait ctl_upgrade_begin_wait(void);

/* Calls ctl_wait_for().  Fails, with the hint, when the time is up. */
extern void ctl_upgrade_wait(const Upgrade *upgrade, CtlWait *wait, const char *what, const char *hint);

/* upgrade/slots.c */

/* Returns the logical slots of a server, for the next two functions. */
extern PGresult *ctl_upgrade_slots_list(PGconn *connection);

/* Fails unless the consumers of these slots of the running primary receive all that is committed now. */
extern void ctl_upgrade_slots_await(const Upgrade *upgrade, const PGresult *slots);

/* Creates these slots in the running private server. */
extern void ctl_upgrade_slots_create(const Upgrade *upgrade, const PGresult *slots);

/* Takes the slots out of the shadow, and returns them, or NULL.  Fails if one has changes left to send. */
extern PGresult *ctl_upgrade_slots_take(const Upgrade *upgrade);

/* Removes the slots from WORK_NEW that this node is not to have, and labels the copies among the others. */
extern void ctl_upgrade_slots_select(const Upgrade *upgrade);

/* upgrade/early_extension.c */

/* Drops the extension in the shadow if pg_upgrade would fail on it.  Returns the statements that create it, or NULL. */
extern PGresult *ctl_upgrade_early_extension_take(const Upgrade *upgrade);

/* Runs those statements, if any, in the running private server. */
extern void ctl_upgrade_early_extension_create(const Upgrade *upgrade, const PGresult *statements);

/* upgrade/collations.c */

/* Warns of each collation of an index that has another version in WORK_CONVERTED than in the running server. */
extern void ctl_upgrade_compare_collations(const Upgrade *upgrade);

/* upgrade/convert.c */

/* Empties WORK_SCRATCH, and makes an empty database of the new version that matches the old one. */
extern void ctl_upgrade_convert_begin(const Upgrade *upgrade);

/* Runs pg_upgrade on the shadow, and gives the result the old timeline and these logical slots. */
extern void ctl_upgrade_convert(const Upgrade *upgrade, const PGresult *slots);

/* upgrade/kit.c */

/*
 * Packs WORK_CONVERTED into the kit, and writes the manifest.  Returns the sorted paths of the unlogged relations,
 * which only this node has to link.
 */
extern UpgradeRelations ctl_upgrade_kit_pack(Upgrade *upgrade);

/* Reads another node's manifest into *manifest, which is empty if it has none.  Returns false after an error. */
extern bool ctl_upgrade_kit_ask(const UpgradeMember *source, UpgradeRecord *manifest);

/* Fetches another node's kit, and writes the manifest.  Returns false if that node has ceased to offer it. */
extern bool ctl_upgrade_kit_fetch(const Upgrade *upgrade, const UpgradeMember *source, const UpgradeRecord *manifest);

/* Unpacks the kit into WORK_NEW.  Returns the sorted paths of the relations that have to be linked there. */
extern UpgradeRelations ctl_upgrade_kit_unpack(const Upgrade *upgrade);

/* upgrade/debian.c */

/* Finds the server like ctl_local_find(), also while Debian's directories are half renamed, and reads the record. */
extern void ctl_upgrade_debian_find(Upgrade *upgrade);

/* Plans the new names of a Debian cluster's directories in the record, and fails if they cannot be given. */
extern void ctl_upgrade_debian_plan(Upgrade *upgrade);

/* Gives the directories the names of the new version, or of the old one, and sets upgrade->local to match. */
extern void ctl_upgrade_debian_move(Upgrade *upgrade, bool is_forward);

/* upgrade/exchange.c */

/* Syncs the files that wait to be put in place, and records that they are complete. */
extern void ctl_upgrade_exchange_begin(Upgrade *upgrade);

/* After ctl_upgrade_stop_server(), these go on to UPGRADE_SWITCHED, and back to UPGRADE_PREPARING. */
extern void ctl_upgrade_exchange(Upgrade *upgrade);
extern void ctl_upgrade_exchange_back(Upgrade *upgrade);

/* Corrects the recorded phase if the database that is in place is whole, so that a server may have run on it. */
extern void ctl_upgrade_exchange_examine(Upgrade *upgrade);

/* These remove the files of the version that is not in place, like ctl_upgrade_discard(). */
extern bool ctl_upgrade_remove_old(const Upgrade *upgrade);
extern bool ctl_upgrade_remove_new(const Upgrade *upgrade);

/* upgrade/verify.c */

/* Fails unless the node's files have a layout that can be upgraded.  Changes nothing. */
extern void ctl_upgrade_verify_layout(Upgrade *upgrade);

/* Fails unless the new version can run this node's database and configuration on this host. */
extern void ctl_upgrade_verify_host(Upgrade *upgrade);

/* Fails if the running primary has anything that the upgrade would lose. */
extern void ctl_upgrade_verify_primary(const Upgrade *upgrade);

/* upgrade/lead.c */

/* Runs pg_upgrade on a shadow of the running server, and discards the result. */
extern void ctl_upgrade_rehearse(const Upgrade *upgrade);

/* Returns a phrase on what keeps the primary from beginning, or NULL.  A dry run expects no other commands. */
extern char *ctl_upgrade_lead_obstacle(const Upgrade *upgrade);

/* These take the primary, and a witness, to UPGRADE_LEAVING. */
extern void ctl_upgrade_lead(Upgrade *upgrade);
extern void ctl_upgrade_lead_witness(Upgrade *upgrade);

/* upgrade/clone.c */

/* Takes a standby to UPGRADE_LEAVING by a base backup of the new version's primary. */
extern void ctl_upgrade_clone(Upgrade *upgrade, const UpgradeMember *primary);

/* upgrade/follow.c */

/* Disconnects the sessions that hold up replay on this standby, if any do. */
extern void ctl_upgrade_clear_way(const Upgrade *upgrade);

/* Takes a standby to UPGRADE_LEAVING, and returns NULL; or returns a phrase on what it has to wait for. */
extern const char *ctl_upgrade_follow(Upgrade *upgrade);

#endif							/* CTL_UPGRADE_H */

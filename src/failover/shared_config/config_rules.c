/*-------------------------------------------------------------------------
 *
 * config_rules.c
 *		Maintains a node's pg_hba.conf while the authentication rules are shared.
 *
 * Beside that file, pg_hba.conf.unshared has the node's rules from before the sharing.  The state
 * directory has:
 *
 *	config.hba			the last pg_hba.conf with the shared rules that has passed its probation
 *	config.new_hba		a pg_hba.conf that the node has written since, and may have reverted
 *	config.news			warnings that are not logged yet, each as lines with its message, detail and hint
 *	config.edited.N		a pg_hba.conf in which the node has reverted an edit; it is only for the operator
 *
 * A rule may hold a password, so a message shows a rule only through hba_rules_show().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fnmatch.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "common/connstr.h"
#include "common/hba_files.h"
#include "common/hba_sharing.h"
#include "failover/shared_config/config_rules.h"
#include "guc_values.h"
#include "lib/stringinfo.h"
#include "utils/guc.h"

#define LAST_FILE		CONFIG_STORE_FILE("hba")
#define NEW_FILE		CONFIG_STORE_FILE("new_hba")
#define NEWS_FILE		CONFIG_STORE_FILE("news")
#define EDITED_FILE(n)	psprintf("%s/" STATE_EDITED_PREFIX "%d", guc_state_directory, (n))
#define UNSHARED_FILE	psprintf("%s.unshared", HbaFileName)

/*
 * Limits on the list of changed rules in a message.  If the whole file has been replaced, the saved
 * copy is more useful than a long list.
 */
#define MOST_CHANGES_SHOWN	20
#define LONGEST_DETAIL		4000

/*
 * Returns the role as which the nodes log in to each other, if primary_conninfo names one, and
 * otherwise "".  Only such a role has rules of its own in pg_hba.conf.  Without one, libpq's default
 * applies, which is the administrator's role.
 */
static const char *
role_of_nodes(void)
{
	const char *role = connstr_value(PrimaryConnInfo, "user");

	return role != NULL ? role : "";
}

static bool
are_equal(const char *one, const char *other)
{
	return one != NULL && other != NULL && strcmp(one, other) == 0;
}

/*
 * Collects what hba_sharing.h needs to know of this node: its current pg_hba.conf, the last one that
 * it has written itself, and the database role as which the nodes log in to each other.  A file that
 * the node has written recently is taken as the last one even if that change may still be reverted, so
 * that the node's own change is never mistaken for an operator's edit.
 */
static HbaNode
this_node(const char *present)
{
	HbaNode		node = {.present = present,.last = config_store_read(LAST_FILE),.role = role_of_nodes()};
	const char *written = config_store_read(NEW_FILE);
	const char *shared = hba_sharing_enclosed(written);

	if (written[0] != '\0' &&
		(config_store_is_on_probation() || are_equal(present, written) ||
		 are_equal(hba_sharing_enclosed(present), shared)))
		node.last = shared != NULL ? written : "";
	return node;
}

/* ----------
 * The file as it is, and as it will be
 * ----------
 */

const char *
config_rules_find_shared(const char *hba)
{
	HbaNode		node = this_node(hba);

	return hba_sharing_enclosed(hba_sharing_is_rearranged(&node) ? node.last : hba);
}

bool
config_rules_has_own(const char *hba)
{
	HbaParts	parts = hba_sharing_split(hba);
	const char *role = role_of_nodes();

	for (int i = 0; parts.has_pair && i < parts.before.count; i++)
	{
		if (parts.before.lines[i].key != NULL && !hba_rules_is_only_for(&parts.before.lines[i], role))
			return true;
	}
	return false;
}

bool
config_rules_has_type(const char *hba, const char *pattern)
{
	HbaRules	rules = hba_rules_parse(hba);

	for (int i = 0; i < rules.count; i++)
	{
		const char *line = rules.lines[i].text;
		const char *type = hba_files_next_word(&line);

		if (type != NULL && fnmatch(pattern, type, 0) == 0)
			return true;
	}
	return false;
}

char *
config_rules_compose(const char *present, const char *shared)
{
	HbaNode		node = this_node(present);

	if (shared == NULL)
		return hba_sharing_end(&node, hba_sharing_has_sentinel(present) ? config_store_read(UNSHARED_FILE) : "");
	return hba_sharing_compose(&node, shared);
}

/* ----------
 * Saying what changes
 * ----------
 */

/*
 * Returns a list of changes of pg_hba.conf as text for a message, or "" if there are none.  Bytes
 * outside ASCII become question marks, because the file has no defined encoding.
 */
static const char *
describe(const HbaChange *changes)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int count = 0; changes != NULL && count <= MOST_CHANGES_SHOWN; changes = changes->next, count++)
		appendStringInfo(&text, "%s%s", count > 0 ? "; it " : "",
						 count < MOST_CHANGES_SHOWN ? hba_sharing_describe(changes) : "has further changes");
	for (char *place = text.data; *place != '\0'; place++)
	{
		if (IS_HIGHBIT_SET(*place))
			*place = '?';
	}
	return text.data;
}

static void
warn_of_changes(const char *present, const char *future)
{
	HbaNode		node = this_node(present);
	const char *changes = describe(hba_sharing_compare(&node, future, ""));

	if (changes[0] != '\0')
		ereport(WARNING,
				(errmsg("with this change, pg_hba.conf %s", changes)));
}

/*
 * Raises an error if the new pg_hba.conf rules for all nodes are empty, or would remove all access
 * through Unix-domain sockets.  The logins that are tried after the reload would find these mistakes
 * too, but only after clients had been refused.
 */
static void
check_completeness(const char *shared, const char *present, const char *future)
{
	if (!config_rules_has_type(shared, "*"))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("there is no rule in the new pg_hba.conf")));
	if (config_rules_has_type(present, "local") &&
		!config_rules_has_type(future, "local") && !config_rules_has_type(future, "include*"))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("the new pg_hba.conf admits nobody by the socket"),
				 errhint("It replaces all rules.  Begin with those that \"pg_leaderctl config hba\" prints.")));
}

/*
 * Returns whether the proposed pg_hba.conf, "hba", has a rule that this node's current file lacks, and
 * that is only for the role as which the nodes log in to each other.
 */
static bool
has_foreign_rule_of_nodes(const char *hba, const char *present, const char *role)
{
	HbaRules	given = hba_rules_parse(hba);
	HbaRules	own = hba_rules_parse(present);

	for (int i = 0; i < given.count; i++)
	{
		if (hba_rules_is_only_for(&given.lines[i], role) && hba_rules_find(own, &given.lines[i]) < 0)
			return true;
	}
	return false;
}

const char *
config_rules_check(const char *hba, bool check_only)
{
	const char *role = role_of_nodes();
	const char *shared = hba != NULL ? hba_sharing_select(hba, role, false) : NULL;
	const char *present = config_store_read(HbaFileName);
	const char *future = config_rules_compose(present, shared);

	if (shared != NULL)
		check_completeness(shared, present, future);
	if (shared == NULL || (!check_only && config_rules_find_shared(present) == NULL))
		warn_of_changes(present, future);
	if (shared != NULL && has_foreign_rule_of_nodes(hba, present, role))
		ereport(WARNING,
				(errmsg("the rules for role \"%s\" are left out, as each node has its own,"
						" which \"pg_leaderctl setup\" can change", role)));
	return shared;
}

/* ----------
 * Changing the files
 * ----------
 */

/*
 * Saves an edited pg_hba.conf under the first free number in the state directory, and returns the
 * copy's path.  An existing copy with the same contents is reused, so a tool that writes the same file
 * again and again causes only one copy.
 */
static const char *
keep_edited(const char *present)
{
	int			number = 1;

	while (access(EDITED_FILE(number), F_OK) == 0 && strcmp(config_store_read(EDITED_FILE(number)), present) != 0)
		number++;
	config_store_write(EDITED_FILE(number), present);
	return EDITED_FILE(number);
}

static bool
has_any_loss(const HbaChange *changes)
{
	while (changes != NULL && changes->kind != HBA_LOST)
		changes = changes->next;
	return changes != NULL;
}

/*
 * Queues a warning for the server log, with the changed rules as its detail.  The queue is a file, so
 * that the warning survives if this process is killed after it has replaced pg_hba.conf.
 */
static void
leave_news(const char *message, const HbaChange *changes, const char *hint)
{
	const char *detail = changes != NULL ? psprintf("The file %.*s.", LONGEST_DETAIL, describe(changes)) : "";

	config_store_write(NEWS_FILE,
					   psprintf("%s%s\n%s\n%s\n", config_store_read(NEWS_FILE), message, detail, hint));
}

void
config_rules_take_news(char *news)
{
	strlcpy(news, config_store_read(NEWS_FILE), CONFIG_RULES_NEWS_SIZE);
	if (news[0] != '\0')
		(void) unlink(NEWS_FILE);
}

void
config_rules_log_news(char *news)
{
	while (news != NULL)
	{
		const char *message = strsep(&news, "\n");
		const char *detail = strsep(&news, "\n");
		const char *hint = strsep(&news, "\n");

		if (hint != NULL)
			ereport(WARNING,
					(errcode(ERRCODE_CONFIG_FILE_ERROR),
					 errmsg_internal("%s", message),
					 detail[0] != '\0' ? errdetail_internal("%s", detail) : 0,
					 errhint("%s", hint)));
	}
}

/*
 * Queues a warning if the rules in pg_hba.conf change because the sharing of those rules among all
 * nodes begins ("is_first") or ends.  The warning names a copy of the previous file.
 */
static void
observe_transition(const HbaNode *node, const char *future, bool is_first)
{
	const HbaChange *changes = hba_sharing_compare(node, future, "");

	if (changes != NULL)
		leave_news(psprintf("%s changes the rules in \"%s\"",
							is_first ? "the first sharing" : "the end of the sharing", HbaFileName),
				   changes,
				   psprintf("The former file is kept as \"%s\".",
							is_first ? UNSHARED_FILE : keep_edited(node->present)));
}

/*
 * If replacing pg_hba.conf by "future" would revert an operator's edit, keeps a copy of the file and
 * queues a warning.  Edits are found by comparing with the last file that the node has written.  A
 * node that has just joined has no such file, and takes the cluster-wide rules that it finds in
 * pg_hba.conf for an earlier version, not for an edit.
 */
static void
observe_reversal(const HbaNode *node, const char *future)
{
	const char *enclosed = hba_sharing_enclosed(node->present);
	const char *former = hba_sharing_enclosed(node->last[0] != '\0' ? node->last : node->present);
	const HbaChange *changes = hba_sharing_compare(node, future, former != NULL ? former : "");

	if (!has_any_loss(changes) && (are_equal(enclosed, former) || are_equal(enclosed, hba_sharing_enclosed(future))))
		return;
	leave_news(psprintf("reverting an edit of the shared rules in \"%s\"", HbaFileName), changes,
			   psprintf("The edited file is kept as \"%s\".  Change the shared rules with \"pg_leaderctl config hba\".",
						keep_edited(node->present)));
}

void
config_rules_save(const char *present, const char *future)
{
	HbaNode		node = this_node(present);
	bool		had_sentinel = hba_sharing_has_sentinel(present);
	bool		will_have_sentinel = hba_sharing_has_sentinel(future);

	if (!had_sentinel && will_have_sentinel)
		config_store_write(UNSHARED_FILE, present);
	if (will_have_sentinel && (had_sentinel || node.last[0] != '\0'))
		observe_reversal(&node, future);
	else if (had_sentinel || will_have_sentinel)
		observe_transition(&node, future, will_have_sentinel);

	/*
	 * Save the last good pg_hba.conf now, unless an earlier change may still
	 * be reverted.  The node returns to it if the new file is reverted.
	 */
	if (!config_store_is_on_probation())
		config_store_write(LAST_FILE, node.last[0] != '\0' ? node.last : NULL);
	config_store_write(NEW_FILE, had_sentinel || will_have_sentinel ? future : NULL);
}

void
config_rules_save_edit(const char *present, const char *former)
{
	HbaNode		node = this_node(present);
	const char *written = config_store_read(NEW_FILE);

	if (strcmp(present, written) == 0 || strcmp(present, former) == 0)
		return;
	leave_news(psprintf("reverting an edit of \"%s\" along with a change of the shared rules", HbaFileName),
			   hba_sharing_compare(&node, former, written),
			   psprintf("The edited file is kept as \"%s\".", keep_edited(present)));
}

void
config_rules_remember(const ConfigFiles *files)
{
	config_store_write(LAST_FILE, files != NULL && hba_sharing_split(files->hba).has_pair ? files->hba : NULL);
	config_store_write(NEW_FILE, NULL);
}

/*
 * Restores the rules that all nodes share from the last good pg_hba.conf if a tool has replaced or
 * reordered the file, and that affects the rules for the role as which the nodes log in to each other.
 * Returns whether it has rewritten the file.  Any other edit is left for the next fetch of the shared
 * configuration from the primary, which tests the file before it writes it.
 */
bool
config_rules_repair(void)
{
	HbaNode		node = this_node(config_store_read(HbaFileName));
	const char *future;
	const HbaChange *change;

	if (!hba_sharing_is_rearranged(&node))
		return false;
	future = hba_sharing_compose(&node, hba_sharing_enclosed(node.last));
	for (change = hba_sharing_compare(&node, future, node.last); change != NULL; change = change->next)
	{
		if (change->kind != HBA_LOST &&
			hba_rules_is_only_for(change->kind == HBA_GAINED ? change->rule : change->other, node.role))
			break;
	}
	if (change == NULL)
		return false;
	config_rules_save(node.present, future);
	config_store_write(HbaFileName, future);
	return true;
}

/*-------------------------------------------------------------------------
 *
 * config_rules.c
 *		A node's pg_hba.conf, while the rules for logins are shared.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fnmatch.h>

#include "access/xlogrecovery.h"
#include "common/server_files.h"
#include "common/string.h"
#include "config.h"
#include "failover/config/config_rules.h"
#include "lib/stringinfo.h"
#include "libpq-fe.h"
#include "utils/guc.h"

/* The last pg_hba.conf that had the shared rules. */
#define LAST_HBA_FILE	psprintf("%s/" STATE_CONFIG_PREFIX "hba", config_state_directory)

/* The node's rules before they were shared. */
#define UNSHARED_FILE	psprintf("%s.unshared", HbaFileName)

static char *
role_of_nodes(void)
{
	PQconninfoOption *options = PQconninfoParse(PrimaryConnInfo, NULL);
	char	   *role = "";

	for (const PQconninfoOption *option = options; option != NULL && option->keyword != NULL; option++)
	{
		if (strcmp(option->keyword, "user") == 0 && option->val != NULL)
			role = pstrdup(option->val);
	}
	PQconninfoFree(options);
	return role;
}

/* Is that role the whole third field?  A rule that names others too is the applications'. */
static bool
is_rule_for(const char *line, const char *role)
{
	const char *word = NULL;

	for (int field = 0; field < 3; field += field == 2 || *line != ',')
	{
		if ((word = hba_files_next_word(&line)) == NULL)
			return false;
	}
	return *line != ',' && strcmp(word, role) == 0;
}

/* Without its end, and with the lines that continue it. */
static char *
next_rule(char **rest)
{
	char	   *rule = pstrdup("");

	while (*rest != NULL)
	{
		char	   *line = strsep(rest, "\n");
		int			length = pg_strip_crlf(line);

		if (length == 0 || line[length - 1] != '\\')
			return psprintf("%s%s", rule, line);
		rule = psprintf("%s%s", rule, pnstrdup(line, length - 1));
	}
	return rule;
}

/* The lines for the nodes' logins, or all others.  Neither has the marks. */
static char *
select_rules(const char *hba, bool of_nodes)
{
	const char *role = role_of_nodes();
	StringInfoData text;

	initStringInfo(&text);
	for (char *rest = pstrdup(hba); rest != NULL && *rest != '\0';)
	{
		const char *rule = next_rule(&rest);
		const char *line = psprintf("%s\n", rule);

		if (strstr(line, SHARED_HBA_BEGIN) == NULL && strstr(line, SHARED_HBA_END) == NULL &&
			(strcmp(line, NODE_RULES_HEADING) == 0 || is_rule_for(rule, role)) == of_nodes)
			appendStringInfoString(&text, line);
	}
	return text.data;
}

/* What a node keeps when its rules are first shared.  A rejection before its lines for the nodes must stay before them. */
static char *
select_kept_rules(const char *hba)
{
	const char *role = role_of_nodes();
	const char *rejections = "";
	char	   *kept = "";

	for (char *rest = pstrdup(hba); rest != NULL;)
	{
		const char *rule = next_rule(&rest);
		const char *line = psprintf("%s\n", rule);

		if (strcmp(line, NODE_RULES_HEADING) == 0 || is_rule_for(rule, role))
		{
			kept = psprintf("%s%s%s", kept, rejections, line);
			rejections = "";
		}
		else if (hba_files_has_word(rule, "reject"))
			rejections = psprintf("%s%s", rejections, line);
	}
	return kept;
}

static char *
config_rules_shareable(const char *hba)
{
	if (strstr(select_rules(config_files_read_text(HbaFileName), true), select_rules(hba, true)) == NULL)
		ereport(WARNING,
				(errmsg("the rules for role \"%s\" are left out, as each node has its own, which \"pg_leaderctl init\" can change", role_of_nodes())));
	return select_rules(hba, false);
}

bool
config_rules_has_own(const char *hba)
{
	const char *begin = strstr(hba, SHARED_HBA_BEGIN);

	for (char *rest = begin != NULL ? select_rules(pnstrdup(hba, begin - hba), false) : NULL; rest != NULL;)
	{
		const char *line = strsep(&rest, "\n");

		if (hba_files_next_word(&line) != NULL)
			return true;
	}
	return false;
}

/* A node that has joined since may have no rules of its own.  "init" may have changed those for the nodes. */
static char *
own_rules(const char *present)
{
	char	   *saved = config_files_read_text(UNSHARED_FILE);
	const char *of_nodes = select_rules(present, true);

	if (saved[0] == '\0')
		return hba_files_unshare(present);
	return strcmp(select_rules(saved, true), of_nodes) == 0 ? saved : psprintf("%s%s", of_nodes, select_rules(saved, false));
}

char *
config_rules_compose(const char *present, const char *shared)
{
	const char *begin = strstr(present, SHARED_HBA_BEGIN);
	const char *end = begin != NULL ? strstr(begin, SHARED_HBA_END) : NULL;

	if (shared == NULL)
		return begin != NULL ? own_rules(present) : pstrdup(present);
	return psprintf("%s" SHARED_HBA_BEGIN "%s%s",
					begin != NULL ? pnstrdup(present, begin - present) : psprintf("%s\n", select_kept_rules(present)),
					shared, end != NULL ? end : SHARED_HBA_END);
}

/* Does a line begin with such a word? */
bool
config_rules_has_type(const char *hba, const char *pattern)
{
	for (char *rest = pstrdup(hba); rest != NULL;)
	{
		const char *line = strsep(&rest, "\n");
		const char *type = hba_files_next_word(&line);

		if (type != NULL && fnmatch(pattern, type, 0) == 0)
			return true;
	}
	return false;
}

/* The probation would find these mistakes too, but only after clients had been refused. */
const char *
config_rules_check(const char *hba)
{
	SharedConfig config = {.settings = "",.hba = config_rules_shareable(hba)};
	const char *future = config_files_compose(&config).hba;

	if (!config_rules_has_type(config.hba, "*"))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("there is no rule in the new pg_hba.conf")));
	if (config_rules_has_type(config_files_read().hba, "local") && !config_rules_has_type(future, "local") && !config_rules_has_type(future, "include*"))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("the new pg_hba.conf admits nobody by the socket"),
				 errhint("It replaces all rules.  Begin with those that \"pg_leaderctl config hba\" prints.")));
	return config.hba;
}

void
config_rules_save(const char *present, const char *future)
{
	if (strstr(present, SHARED_HBA_BEGIN) == NULL && strstr(future, SHARED_HBA_BEGIN) != NULL)
		config_files_write_text(UNSHARED_FILE, present);
}

void
config_rules_remember(const ConfigFiles *files)
{
	if (files != NULL && strstr(files->hba, SHARED_HBA_BEGIN) != NULL)
		config_files_write_text(LAST_HBA_FILE, files->hba);
	else
		config_files_write_text(LAST_HBA_FILE, NULL);
}

bool
config_rules_repair(void)
{
	const char *last = config_files_read_text(LAST_HBA_FILE);
	const char *present;

	if (select_rules(last, true)[0] == '\0')
		return false;
	present = config_files_read_text(HbaFileName);
	if (strstr(present, SHARED_HBA_BEGIN) != NULL || select_rules(present, true)[0] != '\0')
		return false;
	config_files_write_text(UNSHARED_FILE, present);
	config_files_write_text(HbaFileName, last);
	return true;
}

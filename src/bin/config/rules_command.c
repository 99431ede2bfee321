/*-------------------------------------------------------------------------
 *
 * rules_command.c
 *		The command "config hba": shows and changes the shared rules of pg_hba.conf.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/print.h"
#include "bin/config/commands.h"
#include "bin/config/survey.h"
#include "bin/node/files.h"
#include "bin/node/join_file.h"
#include "bin/output/json.h"
#include "common/logging.h"
#include "common/server_files.h"
#include "common/shared_config.h"

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

#define RULES_QUERY \
"SELECT coalesce(encode(convert_to(hba, 'UTF8'), 'hex')," \
" (SELECT value FROM pg_leader_get_configuration() WHERE kind = 'file' AND name = 'pg_hba.conf')) AS rules FROM pg_leader_fetch_config()"

/* Before any are shared, the primary's are the ones to begin with. */
static char *
fetch_rules(Ctl *ctl)
{
	const CtlNode *answer = ctl_survey_call(ctl, ctl_survey_begin(ctl), RULES_QUERY, 0);
	size_t		length;

	if (answer->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, answer));
	return ctl_hex_decode(ctl_view_text(answer, "rules"), &length);
}

static CtlExit
print_rules(Ctl *ctl)
{
	const char *rules = fetch_rules(ctl);
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_json_key(json, "rules");
	ctl_json_text(json, rules);
	appendPQExpBufferChar(json, '}');
	if (ctl->json)
		ctl_print_json(stdout, json);
	else if (rules && rules[0] != '\0')
		printf(rules[strlen(rules) - 1] == '\n' ? "%s" : "%s\n", rules);
	return CTL_YES;
}

/* A rule that was forgotten shows here, and can be put back. */
static CtlExit
change_rules(Ctl *ctl, const char *changes, SimpleStringList *names, const char *rules)
{
	char	   *former = fetch_rules(ctl);
	CtlExit		status = ctl_commands_change_config(ctl, changes, names);

	while (former && !ctl->quiet && !ctl->json)
	{
		const char *line = strsep(&former, "\r\n");
		const char *rest = line;

		if (hba_files_next_word(&rest) && !hba_files_has_word(line, NODE_ROLE) && !strstr(psprintf("\n%s", rules), psprintf("\n%s", line)))
			printf("%s: %s\n", ctl->dry_run ? "would remove" : "removed", line);
	}
	return status;
}

static const char *
read_rules(const char *path)
{
	const char *rules = ctl_file_read_input(path);

	if (!rules)
		pg_fatal("file \"%s\" does not exist", path);
	if ((unsigned char) rules[0] >= 0xFE)
		pg_fatal("file \"%s\" is in UTF-16, which PostgreSQL cannot read", path);
	return strncmp(rules, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0 ? rules + strlen(BYTE_ORDER_MARK) : rules;
}

CtlExit
ctl_commands_config_rules(Ctl *ctl, const char *path)
{
	PQExpBuffer changes = createPQExpBuffer();
	SimpleStringList names = {0};
	const char *rules;

	if (!path)
		return print_rules(ctl);
	rules = read_rules(path);
	simple_string_list_append(&names, SHARED_HBA_NAME);
	ctl_json_open(changes, '{');
	ctl_json_key(changes, SHARED_HBA_NAME);
	ctl_json_text(changes, rules);
	appendPQExpBufferChar(changes, '}');
	return change_rules(ctl, changes->data, &names, rules);
}

/*-------------------------------------------------------------------------
 *
 * config_file.c
 *		What "config apply", "config hba" and "config edit" do with a file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/commands.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "common/shared_config.h"

static const char *
read_bytes(const char *path, size_t *length)
{
	const char *bytes = ctl_file_read_input_bytes(path, length);

	if (!bytes)
		pg_fatal("file \"%s\" does not exist", path);
	return bytes;
}

/* Ends the program if the user's file has an error. */
static void
check_file(const char *path, CtlTextError error)
{
	const char *file = strcmp(path, "-") == 0 ? "the standard input" : psprintf("file \"%s\"", path);

	if (error.phrase)
		ctl_fail(error.line > 0 ? psprintf("line %d of %s %s", error.line, file, error.phrase) :
				 psprintf("%s %s", file, error.phrase), NULL, error.hint);
}

CtlSetting *
ctl_commands_read_file(const char *path, const char **text)
{
	size_t		length;
	const char *bytes = read_bytes(path, &length);
	CtlSetting *settings;

	check_file(path, ctl_config_text_parse(bytes, length, &settings));
	if (text)
		*text = bytes;
	return settings;
}

CtlSetting *
ctl_commands_read_rules_file(const char *path)
{
	size_t		length;
	const char *bytes = read_bytes(path, &length);
	const char *rules = NULL;
	CtlSetting *settings = NULL;

	check_file(path, ctl_config_text_parse_rules(bytes, length, &rules));
	ctl_setting_put(&settings, SHARED_HBA_NAME, rules);
	return settings;
}

CtlExit
ctl_commands_change_any(Ctl *ctl, CtlConfigEdit *edit)
{
	const CtlSetting *rules = ctl_setting_find(edit->settings, SHARED_HBA_NAME);

	return rules && rules->value ? ctl_commands_change_rules(ctl, edit) : ctl_commands_change_config(ctl, edit);
}

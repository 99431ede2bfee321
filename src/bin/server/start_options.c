/*-------------------------------------------------------------------------
 *
 * start_options.c
 *		Reads from postmaster.opts how a server of this host was last started.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/stat.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"

/* Fails if the file that the server was started with, as "setting", is not the one that the command expects. */
static void
refuse_other_file(const char *setting, const char *used, const char *expected)
{
	if (!ctl_path_leads_to(used, expected))
		ctl_fail(psprintf("the server was started with %s \"%s\"", setting, used),
				 psprintf("The command would edit \"%s\", and start the server with that.", expected),
				 ctl_hint(strcmp(setting, "config_file") == 0 ?
						  HINT_NAME_CONFIG_DIRECTORY : HINT_MOVE_OPTION_TO_FILE));
}

/*
 * Returns whether "name" is config_file, hba_file or ident_file.  If it is, fails unless "value" names the file
 * that the command would edit.
 */
static bool
check_file_setting(const CtlLocal *local, const char *name, const char *value)
{
	const char *expected = strcmp(name, "config_file") == 0 ? ctl_path(local->config_directory, "postgresql.conf") :
	strcmp(name, "hba_file") == 0 ? ctl_local_config_file(local, name, "pg_hba.conf") :
	strcmp(name, "ident_file") == 0 ? ctl_local_config_file(local, name, "pg_ident.conf") : NULL;

	/*
	 * The directory that a relative path started from is no longer known, so
	 * accept such a path if it is a part of the expected one.
	 */
	if (expected && (is_absolute_path(value) || !strstr(expected, ctl_path("", value))))
		refuse_other_file(name, value, expected);
	return expected != NULL;
}

void
ctl_start_options_check_config_file(const CtlLocal *local, const char *used)
{
	(void) check_file_setting(local, "config_file", used);
}

/*
 * Returns the next word of postmaster.opts, or NULL after the last, and advances *rest.  The file has each word
 * in double quotes, without any escapes.
 */
static char *
next_option(char **rest)
{
	char	   *word = *rest;
	char	   *end;

	if (!word)
		return NULL;
	end = strstr(word, "\" \"");
	*rest = end ? end + strlen("\" \"") : NULL;
	if (end || (end = strrchr(word, '"')) != NULL)
		*end = '\0';
	return word;
}

void
ctl_start_options_read(CtlLocal *local)
{
	char	   *text = ctl_file_read(ctl_local_data_file(local, "postmaster.opts"), NULL);
	char	   *rest = text && strchr(text, '"') ? strchr(text, '"') + 1 : NULL;
	bool		is_running = ctl_postmaster_is_running(local);
	char	   *word;

	while ((word = next_option(&rest)) != NULL)
	{
		bool		has_value = word[0] == '-' && word[1] != '\0' && strchr("-cD", word[1]);
		char	   *value = !has_value ? NULL : word[2] != '\0' ? word + 2 : next_option(&rest);

		if (value && word[1] == 'D')
		{
			if (!is_absolute_path(value) || ctl_path_leads_to(value, local->data_directory))
				continue;

			/*
			 * If -D names another server, this data directory is a copy, and
			 * postmaster.opts describes a start of its source.  Ignore the
			 * file.
			 */
			if (!ctl_path_leads_to(ctl_local_data_directory_of(value), local->data_directory))
				return;
			ctl_start_options_check_config_file(local, ctl_path(value, "postgresql.conf"));
			continue;
		}
		if (value && strchr(value, '='))
		{
			char	   *name = strsep(&value, "=");

			for (char *place = name; *place != '\0'; place++)
				*place = *place == '-' ? '_' : (char) pg_tolower(*place);
			if (check_file_setting(local, name, value))
				continue;
			word = psprintf("--%s=%s", name, value);
		}
		simple_string_list_append(&local->last_options, word);
		if (is_running)
			simple_string_list_append(&local->former_options, word);
	}
}

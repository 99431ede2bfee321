/*-------------------------------------------------------------------------
 *
 * arguments.c
 *		Parses the command line.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <math.h>

#include "bin/change/commands.h"
#include "bin/client/sql.h"
#include "bin/lib/address.h"
#include "bin/node/http_address.h"
#include "bin/output/hint.h"
#include "bin/output/json_error.h"
#include "bin/roll_call/host_list.h"
#include "bin/server/tls.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/usage/arguments.h"
#include "bin/usage/help.h"
#include "bin/usage/syntax.h"
#include "common/connstr.h"
#include "common/logging.h"
#include "common/node_name.h"
#include "common/string.h"

#define SETTING_CHARACTERS		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

#define SHORT_OPTIONS			"D:d:h:p:qt:U:V"

static CtlArguments parsed = {
	.local = {.replaced_id = -1,.tls = ""},
	.ctl = {.local = &parsed.local,.timeout_us = -1,.goal = CTL_GOAL_LEADER,.node_id = -1},
};

static bool wants_all_help = false;

void
ctl_arguments_refuse(void)
{
	pg_log_error_hint("%s", ctl_hint_with(HINT_SEE_HELP, parsed.command ? psprintf("%s ", parsed.command->name) : ""));
	exit(CTL_USAGE);
}

/*
 * Parses a number of seconds, which may have a fraction.  Returns false unless
 * it is from "minimum" to SECONDS_MAX.
 */
static bool
read_seconds(const char *text, double minimum, double *seconds)
{
	char	   *end;

	errno = 0;
	*seconds = strtod(text, &end);
	return end != text && *end == '\0' && errno == 0 &&
		*seconds >= minimum && *seconds <= SECONDS_MAX;
}

static void
refuse_value(const char *option, const char *value, const char *expected)
{
	pg_log_error("invalid value \"%s\" for option %s", value, option);
	pg_log_error_detail("It must be %s.", expected);
	ctl_arguments_refuse();
}

static int64
to_us(double seconds)
{
	return (int64) ceil(seconds * 1000000);
}

/* Parses an option's value in seconds, and returns it in microseconds.  Exits if it is invalid. */
static int64
require_seconds(const char *option, const char *text, double minimum)
{
	double		seconds;

	if (!read_seconds(text, minimum, &seconds))
		refuse_value(option, text, psprintf("a number of seconds from %g to %d", minimum, SECONDS_MAX));
	return to_us(seconds);
}

static bool
read_in_range(const char *text, int minimum, int maximum, int *number)
{
	char	   *end;

	errno = 0;
	*number = strtoint(text, &end, 10);
	return *end == '\0' && errno == 0 && *number >= minimum && *number <= maximum;
}

/* Parses a non-negative integer that consists only of digits.  Returns false for any other text. */
static bool
read_number(const char *text, int *number)
{
	return isdigit((unsigned char) text[0]) && read_in_range(text, 0, PG_INT32_MAX, number);
}

/*
 * Parses a node's name into *name, or else its ID into *node_id.  Returns
 * false if the text is neither.
 */
static bool
read_node(const char *text, int *node_id, const char **name)
{
	*name = node_name_is_valid(text) ? text : NULL;
	return *name || read_number(text, node_id);
}

static void
require_node(const char *text, Ctl *ctl)
{
	if (!read_node(text, &ctl->node_id, &ctl->node_name))
	{
		pg_log_error("invalid node ID \"%s\"", text);
		ctl_arguments_refuse();
	}
}

static void
read_goal(const char *text, Ctl *ctl)
{
	if (strcmp(text, "leader") == 0)
		ctl->goal = CTL_GOAL_LEADER;
	else if (strcmp(text, "no-leader") == 0)
		ctl->goal = CTL_GOAL_NO_LEADER;
	else if (strcmp(text, "writable") == 0)
		ctl->goal = CTL_GOAL_WRITABLE;
	else if (strncmp(text, "node=", strlen("node=")) == 0 &&
			 read_node(text + strlen("node="), &ctl->node_id, &ctl->node_name))
		ctl->goal = CTL_GOAL_NODE;
	else
	{
		pg_log_error("invalid value \"%s\" for option --for", text);
		pg_log_error_detail("It must be leader, no-leader, writable, or node= followed by a node ID or name.");
		pg_log_error_hint("%s", ctl_hint(HINT_CHOOSE_GOAL));
		exit(CTL_USAGE);
	}
}

static void
add_pooler(const char *string, Ctl *ctl)
{
	CtlPooler	pooler = {0};
	const char *problem = ctl_pgbouncer_define(&pooler, string);

	if (problem)
	{
		pg_log_error("invalid value for option --pgbouncer");
		pg_log_error_detail("%s", problem);
		ctl_arguments_refuse();
	}
	ctl->poolers = pg_realloc(ctl->poolers,
							  (ctl->pooler_count + 1) * sizeof(CtlPooler));
	ctl->poolers[ctl->pooler_count++] = pooler;
}

/*
 * Returns the pooler that a --pgbouncer-file or --pgbouncer-command applies
 * to, which is that of the last --pgbouncer.  Exits if there is none, if it
 * has such an option already, or if the value is empty.
 */
static CtlPooler *
require_pooler(const char *option, const char *value,
			   const Ctl *ctl)
{
	CtlPooler  *pooler = ctl->pooler_count > 0 ?
	&ctl->poolers[ctl->pooler_count - 1] : NULL;

	if (!pooler || pooler->file || pooler->command)
		pg_log_error("option %s must follow a --pgbouncer of its own", option);
	else if (value[0] == '\0')
		pg_log_error("option %s must not be empty", option);
	else
		return pooler;
	ctl_arguments_refuse();
	return NULL;
}

/*
 * Stores an option that belongs in CtlLocalOptions.  Returns NULL, or for an
 * invalid value a phrase that says what the value must be.
 */
static const char *
take_local_option(int code, const char *value, CtlLocalOptions *local)
{
	int			seconds;

	if (value[0] == '\0')
		return "given";
	switch (code)
	{
		case 'D':
			local->directory = value;
			break;
		case OPTION_CLUSTER:
			local->cluster = value;
			break;
		case OPTION_UNIT:
			local->unit = value;
			break;
		case OPTION_ADDRESS:
			local->address = value;
			break;
		case OPTION_NODES:
			local->nodes = value;
			break;
		case OPTION_SECRET_FILE:
			local->secret_file = value;
			break;
		case OPTION_NODE_DIRECTORY:
			local->node_directory = make_absolute_path(value);
			break;
		case OPTION_WALDIR:
			local->wal_directory = make_absolute_path(value);
			break;
		case OPTION_SSLMODE:
			local->tls = connstr_add(local->tls, "sslmode", value);
			return ctl_tls_strictness(value) >= 0 ? NULL : "disable, allow, prefer, require, verify-ca or verify-full";
		case OPTION_SSLROOTCERT:
			local->tls = connstr_add(local->tls, "sslrootcert",
									 strcmp(value, "system") == 0 ? value : make_absolute_path(value));
			break;
		case OPTION_SSLCERT:
		case OPTION_SSLKEY:
			local->tls = connstr_add(local->tls, code == OPTION_SSLCERT ? "sslcert" : "sslkey",
									 make_absolute_path(value));
			break;
		case OPTION_AUTO_RESTART:
			local->auto_restart = value;
			return strcmp(value, "on") == 0 || strcmp(value, "off") == 0 ? NULL : "on or off";
		case OPTION_STOP_IN_TURN:
			local->stop_in_turn = value;
			return read_number(value, &seconds) && seconds <= STOP_IN_TURN_MAX ? NULL :
				"a whole number of seconds from 0 to " CppAsString2(STOP_IN_TURN_MAX);
		case OPTION_HTTP_ADDRESS:
			local->http_address = value;
			return ctl_http_is_address(value) ? NULL : "a port from 1 to 65535, HOST:PORT, or off";
		case OPTION_PG_PORT:
		case OPTION_UDP_PORT:
			return read_in_range(value, 1, PG_UINT16_MAX, code == OPTION_PG_PORT ? &local->pg_port : &local->udp_port) ?
				NULL : "a number from 1 to 65535";
		case OPTION_SET:
			simple_string_list_append(&local->settings, value);
			return value[0] != '=' && value[strspn(value, SETTING_CHARACTERS)] == '=' ? NULL : "NAME=VALUE";
		case OPTION_ALLOW:
			simple_string_list_append(&local->networks, value);
			return ctl_address_is_network(value) ? NULL :
				"an address as in pg_hba.conf, such as 10.0.0.0/24 or samenet";
		case OPTION_REPLACE:
			return read_node(value, &local->replaced_id, &local->replaced_name) ? NULL : "a node ID or name";
		case OPTION_NAME:
			local->name = value;
			return node_name_is_valid(value) ? NULL : NODE_NAME_RULE;
		case OPTION_ROLE:
			local->role = value;
			return strcmp(value, "voter") == 0 || strcmp(value, "witness") == 0 || strcmp(value, "replica") == 0 ?
				NULL : "voter, witness or replica";
		case OPTION_TABLESPACE_MAPPING:
			simple_string_list_append(&local->tablespace_mappings, value);
			return value[0] == '/' && strstr(value, "=/") ? NULL : "two absolute paths with \"=\" between them";
	}
	return NULL;
}

/*
 * Returns the interval of --watch in microseconds.  Its optional value may
 * also be given as the next word, which is unambiguous because no command is a
 * number.
 */
static int64
read_watch(const char *value, const char *next_word)
{
	double		seconds;

	if (value)
		return require_seconds("--watch", value, 0.1);
	if (!next_word || !read_seconds(next_word, 0.1, &seconds))
		return to_us(WATCH_DEFAULT_S);
	optind++;
	return to_us(seconds);
}

/*
 * Stores one option in *arguments.  Returns NULL, or for an invalid value a
 * phrase that says what the value must be.
 */
static const char *
take_option(int code, const char *value, const char *next_word, CtlArguments *arguments)
{
	Ctl		   *ctl = &arguments->ctl;

	switch (code)
	{
		case 'd':
			arguments->connection.dbname = value;
			break;
		case 'h':
			arguments->connection.host = arguments->local.hosts = value;
			break;
		case 'p':
			arguments->connection.port = arguments->local.ports = value;
			break;
		case 'U':
			arguments->connection.user = arguments->local.superuser = value;
			break;
		case OPTION_CONFIG:
			arguments->connection.config = value;
			break;
		case 'q':
			ctl->quiet = true;
			break;
		case 't':
			ctl->limit_us = require_seconds("-t/--node-timeout", value, 0.01);
			break;
		case OPTION_JSON:
			ctl->json = true;
			break;
		case OPTION_TIMEOUT:
			ctl->timeout_us = require_seconds("--timeout", value, 0);
			break;
		case OPTION_WATCH:
			ctl->watch_us = read_watch(value, next_word);
			break;
		case OPTION_FOR:
			read_goal(value, ctl);
			break;
		case OPTION_NODE:
			require_node(value, ctl);
			break;
		case OPTION_LIMIT:
			return read_number(value, &ctl->row_limit) && ctl->row_limit > 0 ? NULL : "a number of rows";
		case OPTION_YES:
			ctl->is_confirmed = true;
			break;
		case OPTION_DRY_RUN:
			ctl->dry_run = true;
			break;
		case OPTION_VERBOSE:
			ctl->verbose = true;
			break;
		case OPTION_UNDO:
			arguments->local.undo = true;
			break;
		case OPTION_DISCARD_UNLOGGED:
			arguments->local.discard_unlogged = true;
			break;
		case OPTION_REPLACE_DATA:
			arguments->local.replace_data = true;
			break;
		case OPTION_PAUSE_TIMEOUT:
			ctl->pause_timeout_us = require_seconds("--pause-timeout", value, 0.01);
			break;
		case OPTION_PGBOUNCER:
			add_pooler(value, ctl);
			break;
		case OPTION_PGBOUNCER_COMMAND:
			require_pooler("--pgbouncer-command", value, ctl)->command = value;
			break;
		case OPTION_PGBOUNCER_FILE:
			require_pooler("--pgbouncer-file", value, ctl)->file = value;
			break;
		case OPTION_ZONE:
			if (!cluster_name_is_valid(value))
			{
				pg_log_error("the name of a zone must have " CLUSTER_NAME_RULE);
				ctl_arguments_refuse();
			}
			simple_string_list_append(&ctl->zones, value);
			break;
		case OPTION_IN_TURN:
			ctl->in_turn = true;
			break;
		case OPTION_PENDING:
			ctl->only_pending = true;
			break;
		case OPTION_HELP:
			wants_all_help |= value != NULL;
			return !value || strcmp(value, "all") == 0 ? NULL : "\"all\", or be left out";
		case 'V':
			printf("pg_leaderctl (pg_leader) %s\n", PG_LEADER_VERSION);
			ctl_json_error_disable();
			exit(CTL_YES);
		default:
			return take_local_option(code, value, &arguments->local);
	}
	return NULL;
}

/*
 * Is --json among the options?  This is determined in advance, so that an
 * error in an earlier option is also reported as JSON.  getopt_long() reorders
 * the words, so it gets a copy.
 */
static bool
asks_for_json(int argc, char **argv, const struct option *long_options)
{
	char	  **words = memcpy(pg_malloc((argc + 1) * sizeof(char *)), argv, (argc + 1) * sizeof(char *));
	int			code;

	opterr = 0;
	while ((code = getopt_long(argc, words, SHORT_OPTIONS, long_options, NULL)) != -1 && code != OPTION_JSON)
		;
	opterr = 1;
	optind = 0;
	pg_free(words);
	return code == OPTION_JSON;
}

/* Returns the first word that belongs to no option, or NULL.  An invalid option ends the search. */
static const char *
find_first_word(int argc, char **argv, const struct option *long_options)
{
	int			code;

	opterr = 0;
	while ((code = getopt_long(argc, argv, "-" SHORT_OPTIONS, long_options, NULL)) > 1 && code != '?')
		;
	opterr = 1;
	optind = 0;
	return code == 1 ? optarg : NULL;
}

/* Exits because no command has this name, which is NULL if none was given. */
static void
refuse_command(const char *name)
{
	const char *pointer = name ? ctl_syntax_find_pointer(name) : NULL;

	if (name)
		pg_log_error("there is no command \"%s\"", name);
	else
		pg_log_error("no command given");
	if (!pointer)
		ctl_arguments_refuse();
	pg_log_error_hint("%s", pointer);
	exit(CTL_USAGE);
}

/*
 * Exits after an invalid option.  getopt_long() has printed the error on the
 * standard error only, so this also records it for the output of --json.
 * If an unknown command precedes the option, that is the cause.
 */
static void
refuse_option(const char *word, const char *first_word)
{
	if (first_word && strcmp(first_word, "help") != 0 && !ctl_syntax_find_command(first_word))
		refuse_command(first_word);
	ctl_json_error_observe(PG_LOG_ERROR, PG_LOG_PRIMARY,
						   psprintf("option \"%s\" is unknown or ambiguous, or has a missing or unexpected value",
									optopt > 0 && optopt <= CHAR_MAX && !ctl_syntax_find_option(optopt) ?
									psprintf("-%c", optopt) : word));
	ctl_arguments_refuse();
}

/* Parses all options into *arguments, and returns the long names of those that were given. */
static SimpleStringList
read_options(int argc, char **argv, CtlArguments *arguments)
{
	const struct option *long_options = ctl_syntax_long_options();
	const char *first_word;
	SimpleStringList given = {0};
	int			code;

	/*
	 * Replace -? by --help, since getopt_long() also returns '?' for an
	 * invalid option.
	 */
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
	{
		if (strcmp(argv[i], "-?") == 0)
			argv[i] = "--help";
	}
	if (asks_for_json(argc, argv, long_options))
		ctl_json_error_enable();
	first_word = find_first_word(argc, argv, long_options);
	while ((code = getopt_long(argc, argv, SHORT_OPTIONS, long_options, NULL)) != -1)
	{
		const CtlOption *option = ctl_syntax_find_option(code);
		const char *expected;

		if (!option)
			refuse_option(argv[optind - 1], first_word);
		simple_string_list_append(&given, option->name);
		expected = take_option(code, optarg, argv[optind], arguments);
		if (expected)
			refuse_value(psprintf("--%s", option->name), optarg, expected);
	}
	return given;
}

/* Returns whether the option with this long name can be added to the command as it was called. */
static bool
takes_option(const char *name)
{
	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
	{
		if (strcmp(name, option->name) == 0)
			return ctl_syntax_takes(parsed.command, option) &&
				(ctl_host_list_is_lone(&parsed.local) || ctl_syntax_fits_list(option, parsed.local.nodes != NULL));
	}
	return false;
}

/*
 * Exits if the command does not accept one of the given options, or lacks a
 * --yes that it always needs, as "forget-state" does.
 */
static void
check_options(const CtlArguments *arguments, SimpleStringList *given)
{
	const CtlCommand *command = arguments->command;

	if ((command->scope == CTL_SCOPE_HOST || command->scope == CTL_SCOPE_CONTAINER) && arguments->connection.dbname)
	{
		pg_log_error("command \"%s\" has no connection string", command->name);
		ctl_arguments_refuse();
	}
	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
	{
		if (!simple_string_list_member(given, option->name) || takes_option(option->name))
			continue;
		if (ctl_syntax_takes(command, option))
			pg_log_error("options --nodes and --%s cannot be used together", option->name);
		else if (option->code == 'h' || option->code == 'p')
			pg_log_error("command \"%s\" has no option -h or -p", command->name);
		else
			pg_log_error("command \"%s\" has no option %s--%s", command->name, option->code == 'q' ? "-q/" : "",
						 option->name);
		ctl_arguments_refuse();
	}
	if (arguments->command->run == ctl_commands_forget_state && !arguments->ctl.is_confirmed && !arguments->ctl.dry_run)
	{
		pg_log_error("a node that is readmitted without its state file may vote a second time in a term");
		pg_log_error_detail("Usually the node is readmitted automatically: \"status\" shows what it is waiting for.");
		pg_log_error_hint("%s", ctl_hint(HINT_ACCEPT_RISK));
		exit(CTL_USAGE);
	}
}

static void
check_poolers(const Ctl *ctl)
{
	if (ctl->pause_timeout_us > 0 && ctl->pooler_count == 0)
	{
		pg_log_error("option --pause-timeout needs --pgbouncer");
		ctl_arguments_refuse();
	}
	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!ctl->poolers[i].file && !ctl->poolers[i].command)
		{
			pg_log_error("PgBouncer %s needs --pgbouncer-file or --pgbouncer-command",
						 ctl->poolers[i].name);
			ctl_arguments_refuse();
		}
	}
}

/*
 * Takes the command's operand from *words, a NULL-terminated array, and
 * advances *words.  Returns NULL, or a phrase for what the command needs if
 * the operand is missing.
 */
static const char *
take_operand(char ***words, CtlArguments *arguments)
{
	Ctl		   *ctl = &arguments->ctl;
	const char *word = **words;

	switch (arguments->command->operand)
	{
		case CTL_OPERAND_NONE:
			return NULL;
		case CTL_OPERAND_NODE:
		case CTL_OPERAND_OPTIONAL_NODE:
			if (!word || ctl_servers_is_connection_string(word))
				return arguments->command->operand == CTL_OPERAND_NODE ? "a node ID or name" : NULL;
			require_node(word, ctl);
			break;
		case CTL_OPERAND_ADDRESS:
			if (!word || ctl_servers_is_connection_string(word))
				return "an address, as HOST:PORT";
			ctl->address = word;
			break;
		case CTL_OPERAND_COPIES:
			if (!word || !read_number(word, &ctl->min_copies) || ctl->min_copies == 0)
				return "a number of at least 1";
			break;
		case CTL_OPERAND_WORDS:
			for (ctl->words = *words; **words; (*words)++)
				ctl->word_count++;
			return arguments->command->scope == CTL_SCOPE_FILE && (ctl->word_count < 1 || ctl->word_count > 2) ?
				"a step, and at most one file" : NULL;
	}
	(*words)++;
	return NULL;
}

/*
 * Parses the words after the command's name: its operand, and an optional
 * connection string.  Exits after an error.
 */
static void
read_words(char **words, CtlArguments *arguments)
{
	const char *missing = take_operand(&words, arguments);

	if (missing)
	{
		pg_log_error("command \"%s\" needs %s", arguments->command->name, missing);
		ctl_arguments_refuse();
	}
	if (*words && !arguments->connection.dbname && ctl_servers_is_connection_string(*words))
		arguments->connection.dbname = *words++;
	if (*words)
	{
		pg_log_error("too many command-line arguments (first is \"%s\")", *words);
		ctl_arguments_refuse();
	}
}

/* Prints the help on a command, or on the program if that is NULL, and exits. */
static void
give_help(const CtlCommand *command)
{
	if (command || wants_all_help)
		ctl_help_print(command);
	else
		ctl_help_print_summary();
	ctl_json_error_disable();
	exit(CTL_YES);
}

/* Carries out "help", whose topic is a command, "all" or NULL, and exits. */
static void
give_help_on(const char *topic)
{
	const CtlCommand *command = topic ? ctl_syntax_find_command(topic) : NULL;

	if (topic && strcmp(topic, "all") == 0)
		wants_all_help = true;
	else if (topic && !command && strcmp(topic, "help") != 0)
		refuse_command(topic);
	give_help(command);
}

CtlArguments *
ctl_arguments_read(int argc, char **argv)
{
	SimpleStringList given = read_options(argc, argv, &parsed);
	const char *name = optind < argc ? argv[optind] : NULL;
	RemedyPlace place = {.takes_option = takes_option};

	if (name && strcmp(name, "help") == 0)
		give_help_on(argv[optind + 1]);
	parsed.command = name ? ctl_syntax_find_command(name) : NULL;
	if (simple_string_list_member(&given, "help"))
		give_help(parsed.command);
	if (!parsed.command)
		refuse_command(name);
	read_words(argv + optind + 1, &parsed);

	/*
	 * Do not check the options of the command "secret", since scripts may
	 * rely on its ignoring those that it does not have.
	 */
	if (parsed.command->scope != CTL_SCOPE_FILE)
		check_options(&parsed, &given);
	parsed.connection.is_local = parsed.local.directory || parsed.local.cluster;
	place.is_container = parsed.command->scope == CTL_SCOPE_CONTAINER;
	ctl_hint_set_place(&place);
	check_poolers(&parsed.ctl);
	if (parsed.ctl.pause_timeout_us == 0)
		parsed.ctl.pause_timeout_us = to_us(PAUSE_DEFAULT_S);
	return &parsed;
}

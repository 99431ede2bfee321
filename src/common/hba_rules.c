/*-------------------------------------------------------------------------
 *
 * hba_rules.c
 *		Parses the lines of a pg_hba.conf, compares them, and hides the passwords in them.
 *
 * PostgreSQL's own parser cannot serve here.  It is not available to pg_leaderctl, it reads only files, and it
 * drops the comments and expands the included files, both of which have to be written back as they are.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <arpa/inet.h>
#include <ctype.h>

#include "common/hba_files.h"
#include "common/hba_rules.h"

#define SPACES		" \t\r"
#define SAME_WORDS	"sameuser\nsamerole\nsamegroup\n"
#define REDACTED	"********"

/* ----------
 * Parsing
 * ----------
 */

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the rest of a list after its first item.  Each item of a list ends with a newline. */
static const char *
next_item(const char *item)
{
	return strchr(item, '\n') + 1;
}

/* Returns whether a list contains the first item of the list "wanted".  Each item ends with a newline. */
static bool
has_item(const char *list, const char *wanted)
{
	for (; *list != '\0'; list = next_item(list))
	{
		if (strncmp(list, wanted, next_item(wanted) - wanted) == 0)
			return true;
	}
	return false;
}

/* Returns whether a word has a special meaning in a list of databases or users, unless it is quoted. */
static bool
is_keyword(const char *word)
{
	return word[0] == '+' || word[0] == '@' || has_item("all\nreplication\n" SAME_WORDS, psprintf("%s\n", word));
}

/*
 * Reads the next field of a rule, and advances *place.  Returns the field as a list in which each item ends
 * with a newline; the list is empty at the end of the rule.  A keyword that was quoted, and so is a plain name,
 * keeps a leading quote.
 */
static char *
next_field(const char **place)
{
	char	   *field = "";
	const char *word;

	do
	{
		bool		is_quoted = (*place)[strspn(*place, SPACES ",")] == '"';

		if ((word = hba_files_next_word(place)) != NULL)
			field = psprintf("%s%s%s\n", field, is_quoted && is_keyword(word) ? "\"" : "", word);
	} while (word != NULL && **place == ',');
	return field;
}

/*
 * Reads the address of a "host" rule, and its mask if that follows as a separate field.  A numeric address is
 * stored in the rule.  Returns a normalized spelling of the address by which rules can be compared.
 */
static char *
parse_address(HbaRule *rule, const char **place)
{
	char	   *field = next_field(place);
	const char *host = pnstrdup(field, strcspn(field, "/\n"));
	const char *slash = strchr(field, '/');
	int			family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	char		mask[INET6_ADDRSTRLEN];
	char		address[INET6_ADDRSTRLEN];

	if (inet_pton(family, host, rule->address) != 1)
		return field;
	if (slash == NULL)
	{
		const char *second = next_field(place);

		if (inet_pton(family, pnstrdup(second, strcspn(second, "\n")), rule->mask) != 1)
			return psprintf("%s %s", field, second);
	}
	for (long bit = 0; slash != NULL && bit < Min(strtol(slash + 1, NULL, 10), HBA_ADDRESS_SIZE * 8); bit++)
		rule->mask[bit / 8] |= 0x80 >> (bit % 8);
	rule->family = family;
	return psprintf("%s/%s", inet_ntop(family, rule->address, address, sizeof(address)),
					inet_ntop(family, rule->mask, mask, sizeof(mask)));
}

/*
 * Returns the length of the beginning of the text of a pg_hba.conf rule that cannot contain a password.  That
 * part ends at "limit", or before the first option, which a malformed rule may have too early.  It is empty if
 * the line has no known type, since such a line may be the rest of the previous one.
 */
static int
find_public_end(const HbaRule *rule, const char *limit)
{
	const char *place = rule->text;
	const char *end = place;
	const char *word;

	if (!begins_with(rule->type, "host") && !begins_with(rule->type, "local") && !begins_with(rule->type, "include"))
		return 0;
	while ((word = hba_files_next_word(&place)) != NULL && place <= limit && strchr(word, '=') == NULL)
		end = place;
	return (int) (end - rule->text);
}

/*
 * Fills in the fields of a pg_hba.conf rule from rule->text.  The key, a normalized text by which rules are
 * compared, stays NULL if the line is empty or only a comment.
 */
static void
parse_fields(HbaRule *rule)
{
	const char *place = rule->text;
	const char *address = "";
	const char *method;
	const char *field;

	rule->type = next_field(&place);
	rule->comment = place + strspn(place, SPACES ",");
	if (rule->type[0] == '\0')
		return;
	rule->databases = next_field(&place);
	rule->users_begin = (int) (place + strspn(place, SPACES) - rule->text);
	rule->users = next_field(&place);
	rule->users_end = (int) (place - rule->text);
	if (begins_with(rule->type, "host"))
		address = parse_address(rule, &place);
	method = next_field(&place);
	rule->public_end = find_public_end(rule, place);
	while ((field = next_field(&place))[0] != '\0')
		method = psprintf("%s %s", method, field);
	rule->method = method[0] != '\0' ? method : NULL;
	rule->comment = place + strspn(place, SPACES ",");
	rule->key = psprintf("%s %s %s %s %s", rule->type, rule->databases, rule->users, address, method);
}

/*
 * Returns the line at *place joined with its continuation lines, and advances *place and the line counter
 * *number.  As in the server, a final backslash continues even a comment.
 */
static char *
join_lines(const char **place, int *number)
{
	char	   *text = "";
	bool		goes_on = true;

	while (goes_on && **place != '\0')
	{
		const char *line = *place;
		int			length = (int) strcspn(line, "\n");

		*place += length + (line[length] == '\n');
		(*number)++;
		while (length > 0 && line[length - 1] == '\r')
			length--;
		goes_on = length > 0 && line[length - 1] == '\\';
		text = psprintf("%s%.*s", text, length - goes_on, line);
	}

	/*
	 * If the result still ends with a backslash, add a space, or it would be
	 * continued by the next line when it is written back.
	 */
	return text[0] != '\0' && text[strlen(text) - 1] == '\\' ? psprintf("%s ", text) : text;
}

HbaRules
hba_rules_parse(const char *text)
{
	HbaRules	rules = {0};
	HbaRule    *lines;
	int			most = 1;
	int			number = 1;

	for (const char *place = text; *place != '\0'; place++)
		most += *place == '\n';
	rules.lines = lines = palloc0(most * sizeof(HbaRule));
	while (*text != '\0')
	{
		HbaRule    *rule = &lines[rules.count++];
		const char *source = text;

		rule->number = number;
		rule->text = join_lines(&text, &number);
		rule->source = pnstrdup(source, text - source);
		parse_fields(rule);
	}
	return rules;
}

/* ----------
 * Comparing
 * ----------
 */

static bool
is_same(const HbaRule *one, const HbaRule *other)
{
	return one->key != NULL && other->key != NULL && strcmp(one->key, other->key) == 0;
}

int
hba_rules_find(HbaRules rules, const HbaRule *rule)
{
	for (int i = 0; rule->key != NULL && i < rules.count; i++)
	{
		if (is_same(&rules.lines[i], rule))
			return i;
	}
	return -1;
}

int
hba_rules_count(HbaRules rules, const HbaRule *rule)
{
	int			count = 0;

	for (int i = 0; i < rules.count; i++)
		count += is_same(&rules.lines[i], rule);
	return count;
}

bool
hba_rules_is_rejection(const HbaRule *rule)
{
	return rule->method != NULL && begins_with(rule->method, "reject\n");
}

bool
hba_rules_is_only_for(const HbaRule *rule, const char *role)
{
	return rule->key != NULL && begins_with(rule->users, role) && strcmp(rule->users + strlen(role), "\n") == 0;
}

char *
hba_rules_narrow(const HbaRule *rule, const char *role)
{
	if (rule->method == NULL || (!has_item(rule->users, "all\n") && !has_item(rule->users, psprintf("%s\n", role))))
		return NULL;
	return psprintf(strpbrk(role, SPACES ",#") != NULL ? "%.*s\"%s\"%s" : "%.*s%s%s",
					rule->users_begin, rule->text, role, rule->text + rule->users_end);
}

/*
 * Returns whether an item of "list" could match a name that the list "others" matches too.  Both are lists of
 * databases, or both of users.  Patterns such as "all" do not cover the database "replication", since only that
 * keyword, or a file that lists it, matches a physical standby.
 */
static bool
may_cover(const char *list, const char *others, bool of_databases)
{
	for (const char *item = list; *item != '\0'; item = next_item(item))
	{
		bool		is_pattern = item[0] == '/' || begins_with(item, "all\n") ||
		(of_databases ? has_item(SAME_WORDS, item) : item[0] == '+');

		if (item[0] == '@' || has_item(others, item) ||
			(is_pattern && !(of_databases && strcmp(others, "replication\n") == 0)))
			return true;
	}
	return false;
}

/*
 * Returns whether two connection types exclude each other, as "local" and "host" do, or "hostnossl" and
 * "hostssl".  Only one order of the arguments is tested.
 */
static bool
are_opposites(const char *one, const char *other)
{
	return (strcmp(one, "local\n") == 0 && begins_with(other, "host")) ||
		(begins_with(one, "hostno") && begins_with(other, "host") &&
		 strcmp(one + strlen("hostno"), other + strlen("host")) == 0);
}

/*
 * Returns whether one client address could match both rules.  That is assumed unless both have numeric
 * addresses, in networks that do not overlap.
 */
static bool
may_share_address(const HbaRule *one, const HbaRule *other)
{
	if (one->family == 0 || other->family == 0)
		return true;
	for (int i = 0; i < HBA_ADDRESS_SIZE; i++)
	{
		if (((one->address[i] ^ other->address[i]) & one->mask[i] & other->mask[i]) != 0)
			return false;
	}
	return one->family == other->family;
}

bool
hba_rules_overlap(const HbaRule *one, const HbaRule *other)
{
	if (one->key == NULL || other->key == NULL)
		return false;
	if (one->method == NULL || other->method == NULL)
		return true;
	return may_share_address(one, other) &&
		!are_opposites(one->type, other->type) && !are_opposites(other->type, one->type) &&
		(may_cover(one->users, other->users, false) || may_cover(other->users, one->users, false)) &&
		(may_cover(one->databases, other->databases, true) || may_cover(other->databases, one->databases, true));
}

bool
hba_rules_conflict(const HbaRule *one, const HbaRule *other)
{
	return (one->method == NULL || other->method == NULL || strcmp(one->method, other->method) != 0) &&
		hba_rules_overlap(one, other) && !is_same(one, other);
}

/* ----------
 * Passwords
 * ----------
 */

/* Returns whether the rule decides all logins of its type that the nodes make as "user", which is a list of one. */
static bool
takes_all_logins(const HbaRule *rule, const char *user)
{
	return (has_item(rule->users, user) || has_item(rule->users, "all\n")) &&
		has_item(rule->databases, "replication\n") &&
		(has_item(rule->databases, "postgres\n") || has_item(rule->databases, "all\n")) &&
		begins_with(rule->key, psprintf("%s %s %s all\n", rule->type, rule->databases, rule->users));
}

bool
hba_rules_may_ask_in_clear(HbaRules rules, const char *role)
{
	const char *user = psprintf("%s\n", role != NULL ? role : "all");
	bool		has_decided_tls = false;
	bool		has_decided_plain = false;

	for (int i = 0; i < rules.count && !(has_decided_tls && has_decided_plain); i++)
	{
		const HbaRule *rule = &rules.lines[i];

		if (rule->key == NULL || strcmp(rule->type, "local\n") == 0)
			continue;
		if (rule->method == NULL)
			return true;
		if ((role != NULL && !may_cover(rule->users, user, false)) ||
			!(may_cover(rule->databases, "replication\n", true) || may_cover(rule->databases, "postgres\n", true)))
			continue;
		if (rule->method[0] == '@' || has_item("password\nldap\npam\nradius\nbsd\n", rule->method))
			return true;
		if (takes_all_logins(rule, user))
		{
			has_decided_tls |= has_item("host\nhostssl\n", rule->type);
			has_decided_plain |= has_item("host\nhostnossl\n", rule->type);
		}
	}
	return false;
}

char *
hba_rules_show(const HbaRule *rule)
{
	const char *rest = rule->text + rule->public_end;
	int			indent = (int) Min(strspn(rule->text, SPACES), rule->public_end);
	char	   *shown = psprintf("%.*s%s", rule->public_end - indent, rule->text + indent,
								 hba_files_next_word(&rest) == NULL ? "" : rule->public_end > 0 ? " ..." : "...");

	for (char *place = shown; *place != '\0'; place++)
	{
		if ((unsigned char) *place < ' ' || *place == '\x7F')
			*place = ' ';
	}
	return shown;
}

int
hba_rules_find_password(const char *text)
{
	const char *ldap = strcasestr(text, "ldapbindpasswd");
	const char *radius = strcasestr(text, "radiussecret");
	const char *first = ldap == NULL || (radius != NULL && radius < ldap) ? radius : ldap;

	return first != NULL ? (int) (first - text) : -1;
}

bool
hba_rules_has_password(const char *text)
{
	return hba_rules_find_password(text) >= 0;
}

/*
 * Returns the message with "word" masked.  Only whole words are replaced, since a short password would
 * otherwise garble the message.
 */
static char *
without_word(char *message, const char *word)
{
	size_t		length = strlen(word);

	for (char *found = length > 0 ? strstr(message, word) : NULL; found != NULL;)
	{
		int			next = (int) (found - message) + 1;

		if ((found == message || !isalnum((unsigned char) found[-1])) && !isalnum((unsigned char) found[length]))
		{
			message = psprintf("%.*s" REDACTED "%s", next - 1, message, found + length);
			next += strlen(REDACTED) - 1;
		}
		found = strstr(message + next, word);
	}
	return message;
}

/*
 * Returns the message with all passwords masked that occur in the line of pg_hba.conf at "place".  A password
 * that lacks its quotes is split at spaces and commas, so every word up to the next option counts as a part of
 * it.
 */
static char *
without_passwords(char *message, const char *place)
{
	bool		is_secret = false;
	const char *word;

	while ((word = hba_files_next_word(&place)) != NULL)
	{
		const char *name = pnstrdup(word, strcspn(word, "="));
		const char *value = word + strlen(name) + (word[strlen(name)] == '=');
		bool		is_option = strcasestr(name, "ldap") != NULL || strcasestr(name, "radius") != NULL;

		if (is_secret && !is_option)
			message = without_word(without_word(message, word), name);
		else if (is_option)
			is_secret = strcasestr(name, "pas") != NULL || strcasestr(name, "secret") != NULL;
		if (is_secret)
			message = without_word(message, value);
	}
	return message;
}

char *
hba_rules_redact(const char *message, const char *text)
{
	HbaRules	rules = hba_rules_parse(text);
	char	   *redacted = pstrdup(message);

	for (int i = 0; i < rules.count; i++)
		redacted = without_passwords(redacted, rules.lines[i].text);
	return redacted;
}

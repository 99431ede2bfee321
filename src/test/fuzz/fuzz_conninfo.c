/*-------------------------------------------------------------------------
 *
 * fuzz_conninfo.c
 *		primary_conninfo, changed so that it leads to the leader.
 *
 * What comes out is read by libpq again: it has the leader's host, the user's password
 * nowhere, and all else as the user has said it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/connstr.h"
#include "fuzz.h"
#include "libpq-fe.h"

static const ConnstrItem items[] = {
	{"host", "leader's\\host"},
	{"hostaddr", NULL},
	{"connect_timeout", "10",.is_default = true},
	{NULL}
};

static const char *
value_of(const PQconninfoOption *options, const char *keyword)
{
	for (; options->keyword != NULL; options++)
	{
		if (strcmp(options->keyword, keyword) == 0)
			return options->val;
	}
	return NULL;
}

static void
check_change(const PQconninfoOption *said, const char *changed, const char *password)
{
	PQconninfoOption *options = PQconninfoParse(changed, NULL);

	FUZZ_CHECK(options != NULL);
	FUZZ_CHECK(strcmp(value_of(options, "host"), items[0].value) == 0);
	FUZZ_CHECK(value_of(options, "hostaddr") == NULL);
	FUZZ_CHECK(value_of(options, "password") == NULL);
	FUZZ_CHECK((password == NULL) == (value_of(said, "password") == NULL));
	for (; said->keyword != NULL; said++)
	{
		const char *value = value_of(options, said->keyword);

		if (said->val != NULL && strcmp(said->keyword, "password") != 0 &&
			strncmp(said->keyword, "host", 4) != 0)
			FUZZ_CHECK(value != NULL && strcmp(value, said->val) == 0);
	}
	PQconninfoFree(options);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *conninfo = fuzz_text(&input);
	char	   *password;
	char	   *changed = connstr_change(conninfo, items, &password);
	PQconninfoOption *said = PQconninfoParse(conninfo, NULL);

	if (said == NULL)
		FUZZ_CHECK(strcmp(changed, "invalid_primary_conninfo=''") == 0 && password == NULL);
	else
		check_change(said, changed, password);
	PQconninfoFree(said);
	pfree(changed);
	if (password != NULL)
		pfree(password);
	free(conninfo);
	return 0;
}

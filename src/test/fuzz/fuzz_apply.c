/*-------------------------------------------------------------------------
 *
 * fuzz_apply.c
 *		Any bytes as a file of "config apply" or "config hba".
 *
 * What is accepted is valid UTF-8 without a zero byte, and means the same when it is printed and read again.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/config_text.h"
#include "common/shared_config.h"
#include "fuzz.h"
#include "mb/pg_wchar.h"

/* The parser frees nothing, so these functions replace the program's own, and all is freed after each input. */
static void **blocks = NULL;
static size_t block_count = 0;
static size_t block_room = 0;

static void *
remember(void *block)
{
	if (block_count == block_room)
		blocks = realloc(blocks, (block_room = 2 * block_room + 64) * sizeof(void *));
	return blocks[block_count++] = block;
}

void *
palloc0(Size size)
{
	return remember(calloc(1, Max(size, 1)));
}

void *
palloc(Size size)
{
	return remember(malloc(Max(size, 1)));
}

void *
pg_malloc0(size_t size)
{
	return palloc0(size);
}

void *
repalloc(void *pointer, Size size)
{
	size_t		i = block_count - 1;

	while (blocks[i] != pointer)
		i--;
	return blocks[i] = realloc(pointer, size);
}

void
pfree(void *pointer)
{
}

char *
pnstrdup(const char *text, Size size)
{
	return remember(strndup(text, size));
}

char *
pstrdup(const char *text)
{
	return remember(strdup(text));
}

char *
pg_strdup(const char *text)
{
	return pstrdup(text);
}

static bool
is_utf8(const char *text)
{
	return pg_encoding_verifymbstr(PG_UTF8, text, (int) strlen(text)) == (int) strlen(text);
}

static void
check_settings(CtlSetting *settings)
{
	CtlSetting *plain = NULL;
	CtlSetting *again;
	const char *text;

	for (const CtlSetting *setting = settings; setting; setting = setting->next)
	{
		FUZZ_CHECK(setting->name[0] != '\0' && is_utf8(setting->value));
		if (strcmp(setting->name, SHARED_HBA_NAME) != 0)
			ctl_setting_put(&plain, setting->name, setting->value);
	}
	text = ctl_config_text_format(plain);
	FUZZ_CHECK(!ctl_config_text_parse(text, strlen(text), &again).phrase);
	for (; plain && again; plain = plain->next, again = again->next)
	{
		FUZZ_CHECK(strcmp(plain->name, again->name) == 0 && strcmp(plain->value, again->value) == 0);
		FUZZ_CHECK(ctl_config_text_is_stored_as(plain->name, plain->value, again->value));
	}
	FUZZ_CHECK(!plain && !again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *bytes = size > 0 ? (const char *) data : "";
	CtlSetting *settings;
	const char *rules;

	if (!ctl_config_text_parse(bytes, size, &settings).phrase)
	{
		FUZZ_CHECK(!memchr(bytes, '\0', size));
		check_settings(settings);
	}
	if (!ctl_config_text_parse_rules(bytes, size, &rules).phrase)
		FUZZ_CHECK(!memchr(bytes, '\0', size) && is_utf8(rules));
	while (block_count > 0)
		free(blocks[--block_count]);
	return 0;
}

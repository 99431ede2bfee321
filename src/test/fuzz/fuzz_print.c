/*-------------------------------------------------------------------------
 *
 * fuzz_print.c
 *		What servers answer, as pg_leaderctl prints it: in a table, and as JSON.
 *
 * The first byte is the width of the screen.  Each line is a cell.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/mman.h>
#include <unistd.h>

#include "bin/output/json.h"
#include "bin/output/table.h"
#include "fuzz.h"
#include "mb/pg_wchar.h"

#define COLUMNS			3
#define ROWS_MAX		16

static const CtlColumn columns[COLUMNS] = {
	{"node", 'l', 0, CTL_TABLE_ANY},
	{"term", 'r', 1, CTL_TABLE_ANY},
	{"note", 'l', 2, CTL_TABLE_ANY}
};

/*
 * The text, its zero being the last byte of a page, behind which nothing may be read:
 * functions of PostgreSQL's have no sanitizer.
 */
static const char *
put_at_end(const char *text)
{
	static char *pages = NULL;
	static size_t room;
	size_t		size = strlen(text) + 1;

	if (pages == NULL)
	{
		size_t		page = (size_t) sysconf(_SC_PAGESIZE);

		room = 16 * page;
		pages = mmap(NULL, room + page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		FUZZ_CHECK(pages != MAP_FAILED && mprotect(pages + room, page, PROT_NONE) == 0);
	}
	if (size > room)
		return text;
	return memcpy(pages + room - size, text, size);
}

/* One string, of UTF-8 without control characters, that ends where it should. */
static void
check_json(const char *json)
{
	const unsigned char *c = (const unsigned char *) json;

	FUZZ_CHECK(*c++ == '"');
	while (*c != '"')
	{
		int			width = pg_utf_mblen(c);

		FUZZ_CHECK(*c >= ' ' && *c != 0x7f && pg_utf8_islegal(c, width));
		if (*c == '\\')
			FUZZ_CHECK(strchr("\"\\u", *++c) != NULL && *c != '\0');
		c += *c < 0x80 ? 1 : width;
	}
	FUZZ_CHECK(c[1] == '\0');
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static FILE *nowhere = NULL;
	FuzzInput	input = {data, size};
	int			width = fuzz_byte(&input);
	CtlTable	table;

	if (nowhere == NULL)
		nowhere = fopen("/dev/null", "w");
	ctl_table_begin(&table, columns, COLUMNS, ROWS_MAX);
	while (table.filled < COLUMNS * ROWS_MAX &&
		   (input.size > 0 || table.filled % COLUMNS != 0))
	{
		char	   *line = fuzz_line(&input);
		const char *text = put_at_end(line);
		PQExpBuffer json = createPQExpBuffer();

		FUZZ_CHECK(ctl_table_width(text, strlen(text)) >= 0);
		ctl_json_text(json, text);
		check_json(json->data);
		destroyPQExpBuffer(json);
		ctl_table_add(&table, line);
	}
	ctl_table_end(&table, nowhere, width, NULL);
	return 0;
}

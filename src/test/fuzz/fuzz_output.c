/*-------------------------------------------------------------------------
 *
 * fuzz_output.c
 *		What a hook writes, and what of it reaches the server log: whole characters,
 *		none of which moves a terminal's cursor, in lines of limited length.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* memfd_create() */
#endif

#include "postgres.h"

#include <sys/mman.h>
#include <unistd.h>

#include "fuzz.h"
#include "hook/hook_output.h"
#include "mb/pg_wchar.h"
#include "utils/memutils.h"

/* A line's beginning says whose it is. */
#define LINE_MAX_LENGTH		(HOOK_LINE_MAX + 64)

MemoryContext CurrentMemoryContext = NULL;
MemoryContext TopMemoryContext = NULL;

bool
errstart(int elevel, const char *domain)
{
	FUZZ_CHECK(elevel == LOG);
	return true;
}

/* An instrumented build refers to both functions, whatever the level. */
bool
errstart_cold(int elevel, const char *domain)
{
	return errstart(elevel, domain);
}

void
errfinish(const char *filename, int lineno, const char *funcname)
{
}

int
errdetail(const char *fmt,...)
{
	return 0;
}

int
errmsg(const char *fmt,...)
{
	char		line[2 * LINE_MAX_LENGTH];
	va_list		arguments;
	int			length;

	va_start(arguments, fmt);
	length = vsnprintf(line, sizeof(line), fmt, arguments);
	va_end(arguments);
	FUZZ_CHECK(length <= LINE_MAX_LENGTH);
	for (int i = 0; i < length; i++)
	{
		const unsigned char *c = (const unsigned char *) line + i;
		int			width = pg_utf_mblen(c);

		FUZZ_CHECK(width <= length - i && pg_utf8_islegal(c, width));
		FUZZ_CHECK(*c == '\t' || (*c >= ' ' && *c != 0x7f));
		i += width - 1;
	}
	return 0;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static HookOutput output;
	FuzzInput	input = {data, size};
	int			file = memfd_create("output", 0);
	int			choice = fuzz_byte(&input);
	int			repeat = 1 + fuzz_byte(&input);

	/* Long lines, too, of which short inputs have none. */
	for (int i = 0; i < repeat && input.size > 0; i++)
		FUZZ_CHECK(write(file, input.data, input.size) == (ssize_t) input.size);
	FUZZ_CHECK(lseek(file, 0, SEEK_SET) == 0);
	hook_output_begin(&output, 1, (choice & 1) != 0);
	while (hook_output_read(&output, file) == HOOK_OUTPUT_SOME)
		FUZZ_CHECK(output.length <= HOOK_LINE_MAX);
	if ((choice & 2) != 0)
		hook_output_release(&output);
	hook_output_finish(&output);
	FUZZ_CHECK(output.logged_lines <= HOOK_LOGGED_LINES &&
			   output.logged_bytes <= HOOK_LOGGED_BYTES);
	close(file);
	return 0;
}

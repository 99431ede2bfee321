/*-------------------------------------------------------------------------
 *
 * titled_rows.h
 *		Tables of tests whose rows have titles.
 *
 * The first field of a row is "title", which states the behavior that the row checks.  A test that is listed with
 * TABLE_TEST(), and loops while BEGIN_ROW() holds, prints the title of the row in which any assertion fails.
 *
 *-------------------------------------------------------------------------
 */
#ifndef TITLED_ROWS_H
#define TITLED_ROWS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define ROW(title, ...)			{title, __VA_ARGS__}
#define TABLE_TEST(function)	cmocka_unit_test_teardown(function, report_unfinished_row)

/* Returns whether the array has a row with that index, and makes it the present one. */
#define BEGIN_ROW(rows, index)	((index) < lengthof(rows) ? begin_row((rows)[index].title) : end_rows())

static const char *present_title;

/* A title has at least three words.  A colon after the first shows that an outcome has taken its place. */
static inline bool
begin_row(const char *title)
{
	present_title = title;
	if (!title || strchr(title, ' ') == strrchr(title, ' ') || title[strcspn(title, ": ")] == ':')
		fail_msg("a row has to begin with a title that states its behavior");
	return true;
}

static inline bool
end_rows(void)
{
	present_title = NULL;
	return false;
}

static inline int
report_unfinished_row(void **state)
{
	if (present_title)
		fprintf(stderr, "# failed row: %s\n", present_title);
	present_title = NULL;
	return 0;
}

#endif							/* TITLED_ROWS_H */

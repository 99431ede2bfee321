/*-------------------------------------------------------------------------
 *
 * table.c
 *		Prints tables like psql's, and wraps the text of their last column to fit the terminal.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "bin/output/table.h"
#include "fe_utils/print.h"
#include "mb/pg_wchar.h"

/* The last column is never wrapped to less than this width, however narrow the terminal is. */
#define FOLDED_WIDTH_MIN 24

int
ctl_table_choose(CtlColumn *chosen, const CtlColumn *columns, int count,
				 CtlTableKind kind)
{
	int			chosen_count = 0;
	int			i;

	for (i = 0; i < count; i++)
	{
		if (columns[i].kind == CTL_TABLE_ANY || columns[i].kind == kind)
			chosen[chosen_count++] = columns[i];
	}
	return chosen_count;
}

void
ctl_table_begin(CtlTable *table, const CtlColumn *columns, int column_count, int row_count)
{
	table->columns = columns;
	table->column_count = column_count;
	table->row_count = row_count;
	table->cells = pg_malloc0(Max(1, column_count * row_count) * sizeof(char *));
	table->filled = 0;
}

void
ctl_table_add(CtlTable *table, char *text)
{
	Assert(table->filled < table->column_count * table->row_count);
	table->cells[table->filled++] = text;
}

void
ctl_table_add_copy(CtlTable *table, const char *text)
{
	ctl_table_add(table, pg_strdup(text ? text : ""));
}

/* Returns the length in bytes of the first character of "text", but at most "limit", as it may be truncated. */
static int
length_of(const char *text, size_t limit)
{
	return (int) Min((size_t) pg_utf_mblen((const unsigned char *) text), limit);
}

/*
 * Returns the display width of the first character of "text".  The result is at least 1, also for a control
 * character, although a table shows that as a longer escape sequence.
 */
static int
width_of_character(const char *text)
{
	size_t		length = pg_utf_mblen((const unsigned char *) text);

	if (strnlen(text, length) < length)
		return 1;				/* the character is truncated */
	return Max(1, pg_encoding_dsplen(PG_UTF8, text));
}

int
ctl_table_width(const char *text, size_t length)
{
	const char *end = text + length;
	int			width = 0;

	while (text < end)
	{
		width += width_of_character(text);
		text += length_of(text, end - text);
	}
	return width;
}

/* Returns the display width of all columns but the last, including the separators after them. */
static int
width_before_last(const CtlTable *table)
{
	int			total = 1;
	int			column,
				row;

	for (column = 0; column < table->column_count - 1; column++)
	{
		const char *text = table->columns[column].header;
		int			width = ctl_table_width(text, strlen(text));

		for (row = 0; row < table->filled / table->column_count; row++)
		{
			text = table->cells[row * table->column_count + column];
			width = Max(width, ctl_table_width(text, strlen(text)));
		}
		total += width + 3;
	}
	return total;
}

/* Wraps a text in place at "width", by turning spaces into newlines.  A longer word is left whole. */
static void
fold(char *text, int width)
{
	char	   *blank = NULL;
	int			used = 0;
	int			used_to_blank = 0;

	for (; *text; text += length_of(text, strlen(text)))
	{
		used += width_of_character(text);
		if (*text == ' ')
		{
			blank = text;
			used_to_blank = used;
		}
		if (used > width && blank)
		{
			*blank = '\n';
			used -= used_to_blank;
			blank = NULL;
		}
	}
}

void
ctl_table_end(CtlTable *table, FILE *file, int width, const char *footer)
{
	printTableOpt options = {.format = PRINT_ALIGNED,.border = 1,
	.start_table = true,.stop_table = true,.encoding = PG_UTF8};
	printTableContent content;
	int			last_width = width - width_before_last(table) - 1;
	int			i;

	printTableInit(&content, &options, NULL, table->column_count,
				   table->filled / table->column_count);
	for (i = 0; i < table->column_count; i++)
		printTableAddHeader(&content, unconstify(char *, table->columns[i].header),
							false, table->columns[i].align);
	for (i = 0; i < table->filled; i++)
	{
		if (width > 0 && i % table->column_count == table->column_count - 1)
			fold(table->cells[i], Max(last_width, FOLDED_WIDTH_MIN));
		printTableAddCell(&content, table->cells[i], false, true);
	}
	if (footer)
		printTableAddFooter(&content, footer);
	printTable(&content, file, false, NULL);
	printTableCleanup(&content);
	pg_free(table->cells);
}

/* Returns the size of the terminal; all zeros if the output is not a terminal, or its size is unknown. */
static struct winsize
terminal_size(void)
{
	struct winsize size;

	if (!isatty(STDOUT_FILENO) || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
		memset(&size, 0, sizeof(size));
	return size;
}

int
ctl_table_terminal_width(void)
{
	return terminal_size().ws_col;
}

/*
 * Overwrites the screen line by line instead of clearing it first, to avoid flicker.  Lines that do not fit on
 * the screen are left out, since they would make the terminal scroll.
 */
void
ctl_table_redraw(const char *text)
{
	struct winsize size = terminal_size();
	int			rows = 0;
	const char *end;

	fputs("\033[H", stdout);
	for (; *text; text = end)
	{
		end = text + strcspn(text, "\n");
		rows++;
		if (size.ws_col > 0)
			rows += Max(0, ctl_table_width(text, end - text) - 1) / size.ws_col;
		if (size.ws_row > 0 && rows >= size.ws_row)
			break;
		printf("%.*s\033[K\n", (int) (end - text), text);
		end += *end == '\n';
	}
	fputs("\033[J", stdout);
}

void
ctl_table_print_folded(FILE *file, const char *text, int column, int indent, int width)
{
	while (*text != '\0')
	{
		size_t		blanks = strspn(text, " ");
		size_t		length = blanks + strcspn(text + blanks, " ");

		if (column > indent && column + ctl_table_width(text, length) > width)
		{
			fprintf(file, "\n%*s", indent, "");
			column = indent;
			text += blanks;
			length -= blanks;
		}
		column += ctl_table_width(text, length);
		for (; length > 0; length--, text++)
			fputc((unsigned char) *text < ' ' ? '?' : *text, file);
	}
	fputc('\n', file);
}

/*-------------------------------------------------------------------------
 *
 * table.h
 *		Tables like psql's, whose last column may be folded.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_TABLE_H
#define CTL_TABLE_H

/* Which tables a column belongs to. */
typedef enum CtlTableKind
{
	CTL_TABLE_ANY,
	CTL_TABLE_WITH_FAILOVER,
	CTL_TABLE_WITHOUT_FAILOVER
} CtlTableKind;

typedef struct CtlColumn
{
	const char *header;
	char		align;			/* l or r */
	int			source;			/* column of the answer; or: not from there */
	CtlTableKind kind;
} CtlColumn;

#define CTL_TABLE_OWN (-1)

/*
 * Copies the columns that belong to a table of that kind, in their order, and
 * returns how many these are.
 */
extern int	ctl_table_choose(CtlColumn *chosen, const CtlColumn *columns,
							 int count, CtlTableKind kind);

/* Columns of the screen that so many bytes of text in UTF-8 take. */
extern int	ctl_table_width(const char *text, size_t length);

/* A table under construction, filled row by row. */
typedef struct CtlTable
{
	const CtlColumn *columns;
	int			column_count;
	int			row_count;		/* at most */
	int			filled;			/* cells so far */
	char	  **cells;
} CtlTable;

/* There is room for as many rows; the table has those that are filled. */
extern void ctl_table_begin(CtlTable *table, const CtlColumn *columns,
							int column_count, int row_count);

/* The next cell; the table takes the text, and frees it. */
extern void ctl_table_add(CtlTable *table, char *text);

/* The same with a copy of the text, which may be NULL. */
extern void ctl_table_add_copy(CtlTable *table, const char *text);

/*
 * Prints and frees the table.  Its last column is folded so that lines have at
 * most width characters, if that can be done; 0: no limit.  The footer may be
 * NULL.
 */
extern void ctl_table_end(CtlTable *table, FILE *file, int width,
						  const char *footer);

/* Prints a paragraph that begins in that column; its further lines are indented. */
extern void ctl_table_print_folded(FILE *file, const char *text, int column, int indent, int width);

/* Characters on a line of the terminal; 0: there is none, or it is not told. */
extern int	ctl_table_terminal_width(void);

/* Prints the text in place of what the terminal shows. */
extern void ctl_table_redraw(const char *text);

#endif							/* CTL_TABLE_H */

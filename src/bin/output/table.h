/*-------------------------------------------------------------------------
 *
 * table.h
 *		Prints tables like psql's, and wraps the text of their last column to fit the terminal.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_TABLE_H
#define CTL_TABLE_H

/* Whether a column is shown always, only for a cluster with failover, or only for one without. */
typedef enum CtlTableKind
{
	CTL_TABLE_ANY,
	CTL_TABLE_WITH_FAILOVER,
	CTL_TABLE_WITHOUT_FAILOVER
} CtlTableKind;

typedef struct CtlColumn
{
	const char *header;
	char		align;			/* 'l' for left or 'r' for right */
	int			source;			/* column of the query's result that is shown,
								 * or CTL_TABLE_OWN */
	CtlTableKind kind;
} CtlColumn;

/* As a column's source: the program computes the cells itself. */
#define CTL_TABLE_OWN (-1)

/*
 * Copies to "chosen" the columns that belong to a table of the given kind, in their order.  Returns their
 * number.
 */
extern int	ctl_table_choose(CtlColumn *chosen, const CtlColumn *columns,
							 int count, CtlTableKind kind);

/* Returns how many columns of the screen the first "length" bytes of a UTF-8 text take. */
extern int	ctl_table_width(const char *text, size_t length);

/* A table under construction, filled row by row. */
typedef struct CtlTable
{
	const CtlColumn *columns;
	int			column_count;
	int			row_count;		/* number of rows that there is room for */
	int			filled;			/* number of cells added so far */
	char	  **cells;
} CtlTable;

/* Begins a table with room for "row_count" rows.  Only the rows that are then filled will be printed. */
extern void ctl_table_begin(CtlTable *table, const CtlColumn *columns,
							int column_count, int row_count);

/* Adds the next cell.  The table takes ownership of the text, and frees it. */
extern void ctl_table_add(CtlTable *table, char *text);

/* Adds a copy of the text as the next cell.  NULL gives an empty cell. */
extern void ctl_table_add_copy(CtlTable *table, const char *text);

/*
 * Prints and frees the table.  If possible, the last column is wrapped so that no line has more than "width"
 * characters; 0 means no limit.  The footer may be NULL.
 */
extern void ctl_table_end(CtlTable *table, FILE *file, int width,
						  const char *footer);

/*
 * Prints a paragraph, wrapped at "width".  The cursor is at "column" when the function is called, and each
 * further line is indented by "indent" spaces.
 */
extern void ctl_table_print_folded(FILE *file, const char *text, int column, int indent, int width);

/* Returns the width of the terminal, or 0 if the output is not a terminal or its width is unknown. */
extern int	ctl_table_terminal_width(void);

/* Replaces the contents of the terminal's screen with the text. */
extern void ctl_table_redraw(const char *text);

#endif							/* CTL_TABLE_H */

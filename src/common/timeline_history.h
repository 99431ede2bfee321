/*-------------------------------------------------------------------------
 *
 * timeline_history.h
 *		Parses timeline history files, for the server and for pg_leaderctl.
 *
 * PostgreSQL's own parser reads only files in pg_wal, and ends the process at a syntax error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TIMELINE_HISTORY_H
#define PG_LEADER_TIMELINE_HISTORY_H

/* One line of a history file.  If is_valid is false, the line has a syntax error. */
typedef struct HistoryLine
{
	bool		is_valid;
	uint32		timeline;		/* an ancestor of the file's timeline */
	uint64		end;			/* the WAL position at which the ancestor ends */
	const char *rest;			/* the text that follows the ancestor's number */
} HistoryLine;

/* Parses a number in the given base, and advances *text.  Returns false if there is none, or it exceeds 32 bits. */
static inline bool
history_take_number(const char **text, int base, uint32 *number)
{
	char	   *rest;
	uint64		value = strtou64(*text, &rest, base);
	bool		is_valid = rest != *text && value <= PG_UINT32_MAX;

	*text = rest;
	*number = (uint32) value;
	return is_valid;
}

/* Parses a WAL position, such as 0/3000148, and advances *text.  Returns false if there is none. */
static inline bool
history_take_lsn(const char **text, uint64 *lsn)
{
	uint32		high;
	uint32		low;

	if (!history_take_number(text, 16, &high) || **text != '/')
		return false;
	(*text)++;
	if (!history_take_number(text, 16, &low))
		return false;
	*lsn = (uint64) high << 32 | low;
	return true;
}

/*
 * Parses the next line that is neither empty nor a comment, and advances *text.  Returns false if no such line
 * is left.
 */
static inline bool
history_next_line(const char **text, HistoryLine *line)
{
	*text += strspn(*text, " \t\r\n");
	while (**text == '#')
	{
		*text += strcspn(*text, "\n");
		*text += strspn(*text, " \t\r\n");
	}
	if (**text == '\0')
		return false;
	line->end = 0;
	line->is_valid = history_take_number(text, 10, &line->timeline);
	line->rest = *text;
	line->is_valid = line->is_valid && history_take_lsn(text, &line->end);
	*text += strcspn(*text, "\n");
	return true;
}

#endif							/* PG_LEADER_TIMELINE_HISTORY_H */

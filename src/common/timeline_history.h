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

typedef struct HistoryLine
{
	bool		is_valid;
	uint32		timeline;		/* an ancestor */
	uint64		end;			/* where it ends */
} HistoryLine;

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

/* A WAL position, such as 0/3000148.  Advances *text. */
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

/* Takes the next line that is neither empty nor a comment.  False: there is none. */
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
	line->is_valid = history_take_number(text, 10, &line->timeline) && history_take_lsn(text, &line->end);
	*text += strcspn(*text, "\n");
	return true;
}

#endif							/* PG_LEADER_TIMELINE_HISTORY_H */

/*-------------------------------------------------------------------------
 *
 * pinned_lines.h
 *		The lines of postgresql.auto.conf that keep a copy harmless until it has a node's configuration.
 *
 * Only pg_leader obeys the mark of an unpublished cluster (node/unpublished.h).  A host that boots in the middle of a
 * recovery would start a plain server, which archives and subscribes as its original does.  These lines prevent that.
 * They are no part of the user's configuration, so the plan (plan.h) neither sees nor changes them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PINNED_LINES_H
#define CTL_PINNED_LINES_H

/*
 * An interrupted command leaves this text behind, and a later version has to find it.  ALTER SYSTEM drops the comment,
 * but keeps the settings in this form and order.
 */
#define PINNED_SETTINGS \
"archive_command = ''\narchive_library = ''\narchive_cleanup_command = ''\nrecovery_end_command = ''\n" \
"max_logical_replication_workers = '0'\n"
#define PINNED_LINES \
"\n# \"pg_leaderctl recover\" removes these five settings when it has made the server a node.\n" PINNED_SETTINGS

/* Removes the lines from the contents of a file, which end with a zero byte.  Returns whether they were there. */
static inline bool
ctl_pinned_lines_cut(char *bytes, size_t *length)
{
	const char *lines = bytes && strstr(bytes, PINNED_LINES) ? PINNED_LINES : PINNED_SETTINGS;
	char	   *place = bytes ? strstr(bytes, lines) : NULL;

	if (!place)
		return false;
	*length -= strlen(lines);
	memmove(place, place + strlen(lines), *length - (place - bytes) + 1);
	return true;
}

#endif							/* CTL_PINNED_LINES_H */

/*-------------------------------------------------------------------------
 *
 * iso_time.h
 *		Reads a time stamp while no server can be asked to.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ISO_TIME_H
#define CTL_ISO_TIME_H

/*
 * Converts a time such as "2027-01-31 12:00:00.5+01" to microseconds since 1970.  Without an offset or "UTC", it is
 * in the given time zone.  Returns false for the other forms that PostgreSQL accepts.
 */
extern bool ctl_iso_time_parse(const char *text, const char *zone, int64 *time_us);

#endif							/* CTL_ISO_TIME_H */

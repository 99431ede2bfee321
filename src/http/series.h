/*-------------------------------------------------------------------------
 *
 * series.h
 *		Writes time series in the text format of Prometheus.
 *
 * Each has the labels "scope" and "name".  A metric whose name ends with "_total" is a
 * counter, and any other a gauge.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERIES_H
#define PG_LEADER_SERIES_H

#include "lib/stringinfo.h"

typedef struct SeriesWriter
{
	StringInfo	text;
	StringInfoData labels;		/* that all series have */
	const char *metric;			/* of series_begin() */
	const char *help;			/* NULL: it has been written */
} SeriesWriter;

extern void series_init(SeriesWriter *writer, StringInfo text, const char *scope, const char *name);

/* A metric with one series. */
extern void series_write(SeriesWriter *writer, const char *metric, const char *help, double value);

/* A metric with a series for each value of one more label; there may be none. */
extern void series_begin(SeriesWriter *writer, const char *metric, const char *help);
extern void series_add_labeled(SeriesWriter *writer, const char *label, const char *text, double value);

#endif							/* PG_LEADER_SERIES_H */

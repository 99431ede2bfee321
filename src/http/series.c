/*-------------------------------------------------------------------------
 *
 * series.c
 *		Writes time series in the text format of Prometheus.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/string.h"
#include "http/series.h"

/* Prometheus rejects a whole scrape for one byte that is not UTF-8. */
static void
append_label(StringInfo out, const char *label, const char *text)
{
	appendStringInfo(out, "%s=\"", label);
	for (; *text != '\0'; text++)
	{
		if (*text == '\\' || *text == '"' || *text == '\n')
			appendStringInfoChar(out, '\\');
		appendStringInfoChar(out, *text == '\n' ? 'n' : IS_HIGHBIT_SET(*text) ? '?' : *text);
	}
	appendStringInfoChar(out, '"');
}

void
series_init(SeriesWriter *writer, StringInfo text, const char *scope, const char *name)
{
	writer->text = text;
	writer->metric = writer->help = NULL;
	initStringInfo(&writer->labels);
	append_label(&writer->labels, "scope", scope);
	appendStringInfoChar(&writer->labels, ',');
	append_label(&writer->labels, "name", name);
}

void
series_begin(SeriesWriter *writer, const char *metric, const char *help)
{
	writer->metric = metric;
	writer->help = help;
}

void
series_add_labeled(SeriesWriter *writer, const char *label, const char *text, double value)
{
	StringInfo	out = writer->text;

	if (writer->help != NULL)
		appendStringInfo(out, "# HELP %s %s\n# TYPE %s %s\n", writer->metric, writer->help, writer->metric,
						 pg_str_endswith(writer->metric, "_total") ? "counter" : "gauge");
	writer->help = NULL;
	appendStringInfo(out, "%s{%s", writer->metric, writer->labels.data);
	if (label != NULL)
	{
		appendStringInfoChar(out, ',');
		append_label(out, label, text);
	}

	/* These digits hold every integer that a double does. */
	appendStringInfo(out, "} %.16g\n", value);
}

void
series_write(SeriesWriter *writer, const char *metric, const char *help, double value)
{
	series_begin(writer, metric, help);
	series_add_labeled(writer, NULL, NULL, value);
}

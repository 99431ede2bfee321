/*-------------------------------------------------------------------------
 *
 * setting_records.c
 *		PostgreSQL's records of its settings, for the other files of this folder.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/setting_records.h"

struct config_generic **
setting_records_all(int *count)
{
#if PG_VERSION_NUM >= 160000
	return get_guc_variables(count);
#else
	*count = GetNumConfigOptions();
	return get_guc_variables();
#endif
}

/*
 * Returns the record of a setting, or NULL.  The last result is remembered, because a caller may ask for one setting
 * at every heartbeat, and from 16 on each search allocates and sorts a list of all settings.  A placeholder is not
 * remembered, as its record is freed when a library defines the setting.
 */
struct config_generic *
setting_record_look_up(const char *name)
{
	static struct config_generic *last = NULL;
	struct config_generic **records;
	int			count;

	if (last != NULL && pg_strcasecmp(last->name, name) == 0)
		return last;
	records = setting_records_all(&count);
	for (int i = 0; i < count; i++)
	{
		if (pg_strcasecmp(records[i]->name, name) != 0)
			continue;
		if ((records[i]->flags & GUC_CUSTOM_PLACEHOLDER) == 0)
			last = records[i];
		return records[i];
	}
	return NULL;
}

/* Returns "record", after checking the setting's type. */
static struct config_generic *
of_type(struct config_generic *record, enum config_type type)
{
	if (record->vartype != type)
		elog(FATAL, "setting %s does not have the expected type", record->name);
	return record;
}

/*
 * Up to PostgreSQL 18, the structure of each type holds the generic record as its field "gen".  From 19 on it is the
 * other way round.
 */
#if PG_VERSION_NUM >= 190000
#define TYPED_PART(record, type, name)	(&of_type(record, type)->_##name)
#else
#define TYPED_PART(record, type, name) \
	((struct config_##name *) ((char *) of_type(record, type) - offsetof(struct config_##name, gen)))
#endif

struct config_bool *
setting_as_bool(struct config_generic *record)
{
	return TYPED_PART(record, PGC_BOOL, bool);
}

struct config_int *
setting_as_int(struct config_generic *record)
{
	return TYPED_PART(record, PGC_INT, int);
}

struct config_real *
setting_as_real(struct config_generic *record)
{
	return TYPED_PART(record, PGC_REAL, real);
}

struct config_enum *
setting_as_enum(struct config_generic *record)
{
	return TYPED_PART(record, PGC_ENUM, enum);
}

struct config_string *
setting_as_string(struct config_generic *record)
{
	return TYPED_PART(record, PGC_STRING, string);
}

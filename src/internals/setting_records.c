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

/* Returns the address of the structure that holds "record" at that offset, after checking the setting's type. */
static void *
find_container(struct config_generic *record, enum config_type type, size_t offset)
{
	if (record->vartype != type)
		elog(FATAL, "setting %s does not have the expected type", record->name);
	return (char *) record - offset;
}

/*
 * Up to PostgreSQL 18, the structure of each type holds the generic record as its field "gen".  Version 19 has it the
 * other way round, and no such field, so there this macro fails to compile instead of giving a wrong address.
 */
#define TYPED_PART(record, type, structure)	find_container(record, type, offsetof(struct structure, gen))

struct config_bool *
setting_as_bool(struct config_generic *record)
{
	return TYPED_PART(record, PGC_BOOL, config_bool);
}

struct config_int *
setting_as_int(struct config_generic *record)
{
	return TYPED_PART(record, PGC_INT, config_int);
}

struct config_real *
setting_as_real(struct config_generic *record)
{
	return TYPED_PART(record, PGC_REAL, config_real);
}

struct config_enum *
setting_as_enum(struct config_generic *record)
{
	return TYPED_PART(record, PGC_ENUM, config_enum);
}

struct config_string *
setting_as_string(struct config_generic *record)
{
	return TYPED_PART(record, PGC_STRING, config_string);
}

/*-------------------------------------------------------------------------
 *
 * setting_info.c
 *		What the server knows of a setting besides its value, much as pg_settings shows it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/setting_info.h"
#include "internals/setting_records.h"

/* Fills in the fields that describe the built-in default, which the record keeps in a place of its type. */
static void
describe_default(struct config_generic *record, SettingInfo *info)
{
	switch (record->vartype)
	{
		case PGC_BOOL:
			info->has_boot_value = *setting_as_bool(record)->variable == setting_as_bool(record)->boot_val;
			break;
		case PGC_INT:
			info->boot_integer = setting_as_int(record)->boot_val;
			info->has_boot_value = *setting_as_int(record)->variable == info->boot_integer;
			break;
		case PGC_REAL:
			info->has_boot_value = *setting_as_real(record)->variable == setting_as_real(record)->boot_val;
			break;
		case PGC_ENUM:
			info->has_boot_value = *setting_as_enum(record)->variable == setting_as_enum(record)->boot_val;
			break;
		case PGC_STRING:
			info->boot_string = setting_as_string(record)->boot_val;
			break;
	}
}

static SettingInfo
describe(struct config_generic *record)
{
	SettingInfo info = {
		.exists = true,
		.name = record->name,
		.category = config_group_names[record->group],
		.context = record->context,
		.flags = record->flags,
		.is_integer = record->vartype == PGC_INT,
		.is_string = record->vartype == PGC_STRING,
		.is_placeholder = (record->flags & GUC_CUSTOM_PLACEHOLDER) != 0,
		.is_developer_option = record->group == DEVELOPER_OPTIONS,
		.is_about_log_destination = record->group == LOGGING_WHERE,
		.source = record->source,
		.reset_source = record->reset_source,
		.source_file = record->sourcefile,
		.is_restart_pending = (record->status & GUC_PENDING_RESTART) != 0
	};

	describe_default(record, &info);
	return info;
}

SettingInfo
setting_info_find(const char *name)
{
	struct config_generic *record = setting_record_look_up(name);
	SettingInfo missing = {0};

	return record != NULL ? describe(record) : missing;
}

SettingInfo *
setting_info_list(int *count)
{
	struct config_generic **records = setting_records_all(count);
	SettingInfo *list = palloc(*count * sizeof(SettingInfo));

	for (int i = 0; i < *count; i++)
		list[i] = describe(records[i]);
	return list;
}

/*-------------------------------------------------------------------------
 *
 * settings_record.c
 *		Records this node's own settings outside its data directory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/atomic_file.h"
#include "common/hashfn.h"
#include "common/shared_config.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/settings_record.h"
#include "guc_values.h"
#include "lib/stringinfo.h"
#include "utils/memutils.h"

/* Appends the deciding line of each setting from "first" up to but excluding "end", apart from shared ones. */
static void
append_lines(StringInfo text, const ConfigVariable *first, const ConfigVariable *end)
{
	for (const ConfigVariable *item = first; item != end; item = item->next)
	{
		const ConfigVariable *last = item;

		for (const ConfigVariable *later = item->next; later != end; later = later->next)
		{
			if (!config_lines_is_shared(later) && pg_strcasecmp(later->name, item->name) == 0)
				last = later;
		}
		if (last != item || config_lines_is_shared(item))
			continue;
		appendStringInfo(text, "%s = '", item->name);
		for (const char *place = item->value; *place != '\0'; place++)
			appendStringInfo(text, strchr("'\\\n", *place) != NULL ? "\\%03o" : "%c", *place);
		appendStringInfoString(text, "'\n");
	}
}

/* Returns the text of the record, or NULL if the files have errors. */
static const char *
describe_settings(void)
{
	ConfigVariable *first;
	ConfigVariable *automatic;
	StringInfoData text;

	if (!config_lines_read(&first, &automatic))
		return NULL;
	initStringInfo(&text);
	append_lines(&text, first, automatic);
	appendStringInfoString(&text, OWN_SETTINGS_DIVIDER);
	append_lines(&text, automatic, NULL);
	return text.data;
}

/* The file is private, as values may be secret.  If it cannot be written, the next call tries again. */
void
settings_record_renew(void)
{
	static uint64 recorded = 0;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "settings record", ALLOCSET_DEFAULT_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);
	const char *text = describe_settings();
	uint64		digest = text != NULL ? hash_bytes_extended((const unsigned char *) text, strlen(text), 0) : recorded;

	if (digest != recorded &&
		atomic_file_write(psprintf("%s/" STATE_OWN_SETTINGS_NAME, guc_state_directory), text, strlen(text),
						  ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_NO_SYNC) == NULL)
		recorded = digest;
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
}

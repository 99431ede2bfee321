/*-------------------------------------------------------------------------
 *
 * record.c
 *		Reads and writes the record of a node's upgrade.
 *
 * The record has a line "key=value" for each field, and for each item of a list.  Other keys are ignored.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/upgrade/upgrade.h"
#include "pqexpbuffer.h"

#define FIELD(name, kind)	{#name, kind, offsetof(UpgradeRecord, name)}

static const struct
{
	const char *key;
	char		kind;			/* a number, a text or a list */
	size_t		offset;
}			fields[] = {

	FIELD(phase, 'n'), FIELD(old_version, 'n'), FIELD(new_version, 'n'), FIELD(old_programs, 't'),
	FIELD(log_file, 't'), FIELD(options, 'l'), FIELD(resumes, 'n'), FIELD(is_only_voter, 'n'), FIELD(old_space, 't'),
	FIELD(new_space, 't'), FIELD(old_config, 't'), FIELD(old_data, 't'), FIELD(old_node, 't'), FIELD(files, 'l'),
	FIELD(system_identifier, 't'), FIELD(checkpoint, 't'), FIELD(timeline, 'n'), FIELD(maker, 'n'),
	FIELD(checksums, 'n'), FIELD(origins, 'n'), FIELD(kit_bytes, 'n'), FIELD(kit_checksum, 'n'),
	FIELD(was_unpaused, 'n')
};

UpgradeRecord
ctl_upgrade_record_parse(char *text)
{
	UpgradeRecord record = {0};

	for (size_t i = 0; i < lengthof(fields); i++)
	{
		if (fields[i].kind == 't')
			*(const char **) ((char *) &record + fields[i].offset) = "";
	}
	while (text)
	{
		char	   *value = strsep(&text, "\n");
		const char *key = strsep(&value, "=");

		for (size_t i = 0; i < lengthof(fields) && value; i++)
		{
			void	   *field = (char *) &record + fields[i].offset;

			if (strcmp(key, fields[i].key) != 0)
				continue;
			if (fields[i].kind == 'n')
				*(int64 *) field = strtoi64(value, NULL, 10);
			else if (fields[i].kind == 't')
				*(const char **) field = value;
			else
				simple_string_list_append(field, value);
		}
	}
	return record;
}

static void
append_line(PQExpBuffer text, const char *key, const char *value)
{
	if (strchr(value, '\n'))
		ctl_fail(psprintf("cannot upgrade a server whose path or option \"%s\" has a line break", value), NULL, NULL);
	appendPQExpBuffer(text, "%s=%s\n", key, value);
}

char *
ctl_upgrade_record_format(const UpgradeRecord *record)
{
	PQExpBuffer text = createPQExpBuffer();

	for (size_t i = 0; i < lengthof(fields); i++)
	{
		const void *field = (const char *) record + fields[i].offset;

		if (fields[i].kind == 'n')
			append_line(text, fields[i].key, psprintf(INT64_FORMAT, *(const int64 *) field));
		else if (fields[i].kind == 't')
			append_line(text, fields[i].key, *(const char *const *) field);
		else
		{
			for (const SimpleStringListCell *cell = ((const SimpleStringList *) field)->head; cell; cell = cell->next)
				append_line(text, fields[i].key, cell->val);
		}
	}
	return text->data;
}

void
ctl_upgrade_record(Upgrade *upgrade, UpgradePhase phase)
{
	const char *path = ctl_local_data_file(upgrade->local, UPGRADE_RECORD_FILE);
	UpgradeRecord wanted = upgrade->record;
	const char *text;

	Assert(!upgrade->ctl->dry_run && phase != UPGRADE_NONE);
	Assert(upgrade->record.phase != UPGRADE_FINAL || phase == UPGRADE_FINAL);
	wanted.phase = phase;
	text = ctl_upgrade_record_format(&wanted);
	ctl_upgrade_room_make(upgrade);
	if (!ctl_file_exists(path))
		ctl_directory_make(ctl_path_parent(path));
	ctl_file_write(path, text);
	upgrade->record.phase = phase;
}

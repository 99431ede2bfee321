/*-------------------------------------------------------------------------
 *
 * fates.c
 *		Finds and removes those of pg_leader's own files that have a certain fate in common/own_files.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/node/fates.h"

SimpleStringList
ctl_fates_list(OwnPlace place, const char *directory, int fate)
{
	SimpleStringList paths = {0};

	for (const OwnFile *file = own_files; file->path; file++)
	{
		const char *slash = strrchr(file->path, '/');
		const char *parent = pnstrdup(file->path, slash ? slash + 1 - file->path : 0);

		if (file->place != place || (file->fates & fate) == 0)
			continue;
		for (char **name = ctl_directory_list(ctl_path(directory, parent)); *name; name++)
		{
			const char *path = psprintf("%s%s", parent, *name);

			if (own_files_match(file, path))
				simple_string_list_append(&paths, ctl_path(directory, path));
		}
	}
	return paths;
}

void
ctl_fates_remove(OwnPlace place, const char *directory, int fate, SimpleStringList *spared)
{
	for (const SimpleStringListCell *cell = ctl_fates_list(place, directory, fate).head; cell; cell = cell->next)
	{
		if (!spared || !simple_string_list_member(spared, cell->val))
			ctl_file_remove(cell->val);
	}
}

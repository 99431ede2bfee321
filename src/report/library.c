/*-------------------------------------------------------------------------
 *
 * library.c
 *		Tells whether the file of the library has been replaced since the server loaded it.
 *
 * The loaded file keeps its inode for as long as it is mapped, so no other file can get that number.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dlfcn.h>
#include <sys/stat.h>

#include "guc_values.h"
#include "report/library.h"

/* The name by which the library was opened, or NULL if it is not known; and the file that had this name then. */
static const char *path = NULL;
static struct stat loaded;

void
library_remember(void)
{
	Dl_info		own;

	if (dladdr(&loaded, &own) != 0 && stat(own.dli_fname, &loaded) == 0)
		path = own.dli_fname;
}

void
library_describe(Findings *findings)
{
	struct stat found;

	if (path == NULL)
		return;
	if (stat(path, &found) == 0 ? found.st_dev != loaded.st_dev || found.st_ino != loaded.st_ino : errno == ENOENT)
		findings_add(findings, FINDING_LIBRARY_REPLACED, guc_node_id,
					 "the server runs a library of pg_leader that has since been replaced or removed");
}

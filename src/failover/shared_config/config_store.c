/*-------------------------------------------------------------------------
 *
 * config_store.c
 *		Reads and writes a node's files of the shared configuration as whole texts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "common/atomic_file.h"
#include "failover/shared_config/config_store.h"
#include "process/whole_file.h"
#include "storage/fd.h"

char *
config_store_read(const char *path)
{
	size_t		size = 0;
	const char *bytes = whole_file_read(path, &size);

	return pnstrdup(bytes != NULL ? bytes : "", size);
}

void
config_store_write(const char *path, const char *text)
{
	bool		exists = access(path, F_OK) == 0;
	const char *failed = NULL;

	if (text == NULL && exists)
		(void) durable_unlink(path, ERROR);
	if (text != NULL && !(exists && strcmp(config_store_read(path), text) == 0))
		failed = atomic_file_write(path, text, strlen(text), ATOMIC_FILE_KEEP_MODE);
	if (failed != NULL)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, path)));
}

bool
config_store_is_on_probation(void)
{
	return access(CONFIG_FORMER_FILE, F_OK) == 0;
}

/*-------------------------------------------------------------------------
 *
 * fuzz_config.c
 *		The scripts' configuration file, as pg_leaderctl reads it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* memfd_create() */
#endif

#include "postgres_fe.h"

#include <sys/mman.h>
#include <unistd.h>

#include "bin/client/scripts_file.h"
#include "fuzz.h"

/* The items of a list with commas. */
static int
count_items(const char *list)
{
	int			count = 1;

	for (; *list != '\0'; list++)
		count += *list == ',';
	return count;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int			file = memfd_create("config", 0);
	char		path[64];
	CtlScriptsServers servers = {NULL};
	char	   *error = NULL;

	FUZZ_CHECK(file >= 0 && write(file, data, size) == (ssize_t) size);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", file);
	if (ctl_scripts_file_read(path, &servers, &error))
		FUZZ_CHECK(count_items(servers.hosts) == count_items(servers.ports));
	else
		FUZZ_CHECK(error != NULL && error[0] != '\0');
	pg_free(servers.hosts);
	pg_free(servers.ports);
	pg_free(error);
	close(file);
	return 0;
}

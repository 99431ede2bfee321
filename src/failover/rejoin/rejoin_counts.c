/*-------------------------------------------------------------------------
 *
 * rejoin_counts.c
 *		How often this node has rejoined, or failed to.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/file_perm.h"
#include "common/server_files.h"
#include "config.h"
#include "failover/rejoin/rejoin_counts.h"

#define COUNTS_MAX_LENGTH	128

static uint64 counts[REJOIN_OUTCOMES];

void
rejoin_counts_load(void)
{
	char		path[MAXPGPATH];
	char		text[COUNTS_MAX_LENGTH] = "";
	char	   *rest = text;
	int			fd;

	snprintf(path, sizeof(path), "%s/" STATE_REJOINS_NAME, config_state_directory);
	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) >= 0)
	{
		ssize_t		length = read(fd, text, sizeof(text) - 1);

		rest[Max(length, 0)] = '\0';
		close(fd);
	}
	for (int i = 0; i < REJOIN_OUTCOMES; i++)
		counts[i] = strtou64(rest, &rest, 10);
}

uint64
rejoin_counts_get(RejoinOutcome outcome)
{
	return counts[outcome];
}

void
rejoin_counts_add(RejoinOutcome outcome)
{
	char		path[MAXPGPATH];
	char		temporary[MAXPGPATH];
	char		text[COUNTS_MAX_LENGTH];
	int			length;
	int			fd;

	counts[outcome]++;
	length = snprintf(text, sizeof(text), UINT64_FORMAT " " UINT64_FORMAT " " UINT64_FORMAT "\n",
					  counts[OUTCOME_REWOUND], counts[OUTCOME_CLONED], counts[OUTCOME_FAILED]);
	snprintf(path, sizeof(path), "%s/" STATE_REJOINS_NAME, config_state_directory);
	snprintf(temporary, sizeof(temporary), "%s/" STATE_REJOINS_NAME ".new", config_state_directory);
	errno = ENOSPC;				/* for a short write */
	fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, pg_file_create_mode);
	if (fd < 0 || write(fd, text, length) != length || rename(temporary, path) != 0)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
	if (fd >= 0)
		close(fd);
}

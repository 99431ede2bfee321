/*-------------------------------------------------------------------------
 *
 * rejoin_counts.c
 *		Counts how often this node has been rewound or cloned, and how often that has failed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "common/server_files.h"
#include "failover/rejoin/rejoin_counts.h"
#include "guc_values.h"

#define COUNTS_MAX_LENGTH	128

static uint64 counts[REJOIN_OUTCOMES];

void
rejoin_counts_load(void)
{
	char		path[MAXPGPATH];
	char		text[COUNTS_MAX_LENGTH] = "";
	char	   *rest = text;
	int			fd;

	snprintf(path, sizeof(path), "%s/" STATE_REJOINS_NAME, guc_state_directory);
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
	char		text[COUNTS_MAX_LENGTH];
	int			length;

	counts[outcome]++;
	length = snprintf(text, sizeof(text), UINT64_FORMAT " " UINT64_FORMAT " " UINT64_FORMAT "\n",
					  counts[OUTCOME_REWOUND], counts[OUTCOME_CLONED], counts[OUTCOME_FAILED]);
	snprintf(path, sizeof(path), "%s/" STATE_REJOINS_NAME, guc_state_directory);
	if (atomic_file_write(path, text, length, ATOMIC_FILE_NO_SYNC) != NULL)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
}

/*-------------------------------------------------------------------------
 *
 * fuzz_tags.c
 *		The setting pg_leader.tags, which pg_leaderctl also gets from servers that do not check it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/tags.h"
#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *text = fuzz_line(&input);
	Tags		tags;

	FUZZ_CHECK(tags_parse(text, &tags) == NULL || tags.count == 0);
	for (int i = 0; i < tags.count; i++)
	{
		FUZZ_CHECK(cluster_name_is_valid(tags.names[i]) && cluster_name_is_valid(tags.values[i]));
		FUZZ_CHECK(tags_get(&tags, tags.names[i]) == tags.values[i]);
	}
	free(text);
	return 0;
}

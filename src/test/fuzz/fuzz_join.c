/*-------------------------------------------------------------------------
 *
 * fuzz_join.c
 *		Any bytes as a join file.
 *
 * What is accepted has a secret of the least length, and adds nothing to a line of
 * pg_hba.conf but a network.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/server/join_file.h"
#include "fuzz.h"
#include "common/secret_format.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char	   *text = pg_malloc0(size + 1);
	CtlJoinFile file = {0};

	if (size > 0)
		memcpy(text, data, size);
	if (ctl_join_file_parse(text, &file))
	{
		FUZZ_CHECK(file.secret_length >= AUTH_SECRET_MIN_BYTES && file.secret[file.secret_length] == '\0');
		FUZZ_CHECK(strchr(file.cluster_name, '\n') == NULL && strchr(file.password, '\n') == NULL);
		for (const SimpleStringListCell *cell = file.networks.head; cell; cell = cell->next)
			FUZZ_CHECK(cell->val[0] != '\0' && strpbrk(cell->val, " \t\r\n\"#,@\\") == NULL);
	}
	simple_string_list_destroy(&file.networks);
	simple_string_list_destroy(&file.servers);
	pg_free(unconstify(char *, file.secret));
	pg_free(text);
	return 0;
}

/*-------------------------------------------------------------------------
 *
 * auth_files.c
 *		pg_hba.conf and pg_ident.conf, as the server's own parser reads them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "internals/auth_files.h"
#include "libpq/hba.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/*
 * Splits a file into a list of TokenizedAuthLines, passes that list to "examine", and frees it.  If the file cannot
 * be opened, "examine" is not called.
 */
static void
examine_lines(const char *path, void (*examine) (List *lines, void *result), void *result)
{
	List	   *lines = NIL;

#if PG_VERSION_NUM >= 160000
	FILE	   *file = open_auth_file(path, DEBUG1, 0, NULL);

	if (file == NULL)
		return;
	tokenize_auth_file(path, file, &lines, DEBUG1, 0);
	examine(lines, result);
	free_auth_file(file, 0);
#else
	FILE	   *file = AllocateFile(path, "r");
	MemoryContext tokens;

	if (file == NULL)
		return;
	tokens = tokenize_auth_file(path, file, &lines, DEBUG1);
	(void) FreeFile(file);
	examine(lines, result);
	MemoryContextDelete(tokens);
#endif
}

/*
 * Sets the bool at "result" if there is at least one line, and all lines are valid rules of pg_hba.conf.  These are
 * the conditions of load_hba(), which only the postmaster can call.
 */
static void
check_hba_lines(List *lines, void *result)
{
	ListCell   *cell;

	foreach(cell, lines)
	{
		TokenizedAuthLine *line = lfirst(cell);

		if (line->err_msg != NULL || parse_hba_line(line, DEBUG1) == NULL)
			return;
	}
	*(bool *) result = lines != NIL;
}

bool
auth_files_hba_is_valid(void)
{
	bool		is_valid = false;

	examine_lines(HbaFileName, check_hba_lines, &is_valid);
	return is_valid;
}

/*
 * Adds each token, whether it is quoted, and the end of each field to the 64-bit hash at "result".  Nodes compare
 * such hashes, so the computation has to stay the same from one release to the next.
 */
static void
digest_lines(List *lines, void *result)
{
	uint64	   *digest = result;
	ListCell   *line;
	ListCell   *field;
	ListCell   *cell;

	foreach(line, lines)
	{
		foreach(field, ((TokenizedAuthLine *) lfirst(line))->fields)
		{
			foreach(cell, (List *) lfirst(field))
			{
				const AuthToken *token = lfirst(cell);

				*digest = hash_bytes_extended((const unsigned char *) token->string, (int) strlen(token->string),
											  *digest + token->quoted);
			}
			(*digest)++;
		}
	}
}

uint64
auth_files_digest(const char *path, uint64 digest)
{
	examine_lines(path, digest_lines, &digest);
	return digest;
}

bool
auth_files_load_hba(void)
{
	return load_hba();
}

/*-------------------------------------------------------------------------
 *
 * relation_buffers.c
 *		Writes or forgets the pages that shared_buffers has of some relations.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "catalog/pg_tablespace_d.h"
#include "common/relpath.h"
#include "internals/relation_buffers.h"
#include "storage/bufmgr.h"
#include "storage/smgr.h"

#if PG_VERSION_NUM < 160000
#define RelFileLocator				RelFileNode
#define DropRelationsAllBuffers		DropRelFileNodesAllBuffers
#endif

#if PG_VERSION_NUM < 170000
#define INVALID_PROC_NUMBER			InvalidBackendId
#endif

/* If *text begins with "prefix", reads the number after that, and moves *text behind it. */
static bool
take_number(const char **text, const char *prefix, Oid *number)
{
	char	   *end;

	if (strncmp(*text, prefix, strlen(prefix)) != 0)
		return false;
	*number = (Oid) strtoul(*text + strlen(prefix), &end, 10);
	*text = end;
	return true;
}

/* Returns the storage manager's handle of the relation whose first file has that path, or NULL. */
static SMgrRelation
open_relation(const char *path)
{
	Oid			space = DEFAULTTABLESPACE_OID;
	Oid			database;
	Oid			number;
	const char *parent = take_number(&path, "pg_tblspc/", &space) ? "/" TABLESPACE_VERSION_DIRECTORY "/" : "base/";

	if (take_number(&path, parent, &database) && take_number(&path, "/", &number) && path[0] == '\0')
	{
		const		RelFileLocator locator = {space, database, number};

		return smgropen(locator, INVALID_PROC_NUMBER);
	}
	return NULL;
}

static void
apply(void (*operation) (SMgrRelation *relations, int count), const List *paths)
{
	SMgrRelation *relations = palloc((list_length(paths) + 1) * sizeof(SMgrRelation));
	int			count = 0;
	ListCell   *cell;

	foreach(cell, paths)
	{
		relations[count] = open_relation(lfirst(cell));
		if (relations[count] != NULL)
			count++;
	}
	operation(relations, count);
	for (int i = 0; i < count; i++)
		smgrclose(relations[i]);
	pfree(relations);
}

void
relation_buffers_write(const List *paths)
{
	apply(FlushRelationsAllBuffers, paths);
}

void
relation_buffers_forget(const List *paths)
{
	apply(DropRelationsAllBuffers, paths);
}

/*-------------------------------------------------------------------------
 *
 * file_obstacles.h
 *		Finds the files that make pg_rewind or pg_basebackup fail.
 *
 * The functions return a clause that names the first such file, or NULL.  They read
 * directories, and so can take long.  Any process, in the data directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FILE_OBSTACLES_H
#define PG_LEADER_FILE_OBSTACLES_H

/* A row for each function that pg_rewind calls, and the session's user may not. */
#define MISSING_PRIVILEGE_QUERY \
	"SET statement_timeout = '10s'; SET search_path = '';" \
	"SELECT name FROM unnest('{\"pg_ls_dir(text, boolean, boolean)\", \"pg_stat_file(text, boolean)\"," \
	" \"pg_read_binary_file(text)\", \"pg_read_binary_file(text, bigint, bigint, boolean)\"}'::text[]) AS name" \
	" WHERE NOT has_function_privilege(name, 'EXECUTE')"

/* What keeps other nodes from cloning this server, or from being rewound from it. */
extern char *file_obstacles_clone_source(void);
extern char *file_obstacles_rewind_source(void);

/* What pg_rewind could not read, write or remove in that directory. */
extern char *file_obstacles_rewind_target(const char *directory);

/* Postmaster, in _PG_init(): have backends refuse a pg_rewind that would meet such a file. */
extern void file_obstacles_install(void);

#endif							/* PG_LEADER_FILE_OBSTACLES_H */

/*-------------------------------------------------------------------------
 *
 * file_obstacles.h
 *		Finds the files that would make pg_rewind or pg_basebackup fail.
 *
 * The checks return a clause that names the first such file, or NULL if there is none.  They read
 * directories, and so can take long.  Any process whose working directory is the data directory may call
 * them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FILE_OBSTACLES_H
#define PG_LEADER_FILE_OBSTACLES_H

/*
 * A query that returns a row for each function that pg_rewind needs, and that the session's user may not
 * execute.
 */
#define MISSING_PRIVILEGE_QUERY \
	"SET statement_timeout = '10s'; SET search_path = '';" \
	"SELECT name FROM unnest('{\"pg_ls_dir(text, boolean, boolean)\", \"pg_stat_file(text, boolean)\"," \
	" \"pg_read_binary_file(text)\", \"pg_read_binary_file(text, bigint, bigint, boolean)\"}'::text[]) AS name" \
	" WHERE NOT has_function_privilege(name, 'EXECUTE')"

/* These look for a file that keeps other nodes from cloning this server, or from being rewound from it. */
extern char *file_obstacles_clone_source(void);
extern char *file_obstacles_rewind_source(void);

/* Looks for a file in the given directory that pg_rewind could not read, write or remove. */
extern char *file_obstacles_rewind_target(const char *directory);

/* Makes backends refuse to serve a pg_rewind that would meet such a file.  For the postmaster, in _PG_init(). */
extern void file_obstacles_install(void);

#endif							/* PG_LEADER_FILE_OBSTACLES_H */

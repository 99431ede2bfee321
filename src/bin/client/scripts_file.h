/*-------------------------------------------------------------------------
 *
 * scripts_file.h
 *		Reads the list of servers from the scripts' configuration file,
 *		config/pg_leader.config.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SCRIPTS_FILE_H
#define CTL_SCRIPTS_FILE_H

/* Two comma-separated lists of equal length, which the caller frees. */
typedef struct CtlScriptsServers
{
	char	   *hosts;
	char	   *ports;
} CtlScriptsServers;

/*
 * Reads the file, and fills in *servers.  Returns false, with a message in
 * *error that the caller frees, if the file cannot be read, is invalid, or
 * does not say where the servers are.
 */
extern bool ctl_scripts_file_read(const char *path, CtlScriptsServers *servers,
								  char **error);

#endif							/* CTL_SCRIPTS_FILE_H */

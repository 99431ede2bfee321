/*-------------------------------------------------------------------------
 *
 * scripts_file.h
 *		The servers that the scripts' configuration file, config/pg_leader.config, names.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SCRIPTS_FILE_H
#define CTL_SCRIPTS_FILE_H

/* Lists with commas, of one length, to be freed by the caller. */
typedef struct CtlScriptsServers
{
	char	   *hosts;
	char	   *ports;
} CtlScriptsServers;

/*
 * Reads the file.  False, with a message (to be freed by the caller), if it
 * cannot be read or understood, or does not tell where the servers are.
 */
extern bool ctl_scripts_file_read(const char *path, CtlScriptsServers *servers,
							char **error);

#endif							/* CTL_SCRIPTS_FILE_H */

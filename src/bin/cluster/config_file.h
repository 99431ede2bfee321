/*-------------------------------------------------------------------------
 *
 * config_file.h
 *		The settings in a configuration file of the scripts, as they stand
 *		there.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_FILE_H
#define CTL_CONFIG_FILE_H

typedef enum CtlSetting
{
	CTL_SETTING_N_NODES,
	CTL_SETTING_CLUSTER,
	CTL_SETTING_NETWORK,
	CTL_SETTING_PORT_START,
	CTL_SETTING_PATHNAME_PREFIX,
	CTL_SETTING_SECRET_FILE,
	CTL_SETTING_USER,
	CTL_SETTING_FAILOVER,
	CTL_SETTING_ENABLE_LOG,
	CTL_SETTING_HEARTBEAT_INTERVAL,
	CTL_SETTING_ELECTION_TIMEOUT_MIN,
	CTL_SETTING_ELECTION_TIMEOUT_MAX,
	CTL_SETTING_ON_LEADER_CHANGE,
	CTL_SETTING_BRIDGE,
	CTL_SETTING_INTERFACE_PREFIX
} CtlSetting;

#define CTL_SETTING_COUNT (CTL_SETTING_INTERFACE_PREFIX + 1)

typedef struct CtlConfigFile
{
	const char *path;
	char	   *error;			/* NULL: none yet */
	char	   *values[CTL_SETTING_COUNT];	/* NULL: the default */
	int			lines[CTL_SETTING_COUNT];	/* where they are; 0: nowhere */
} CtlConfigFile;

/* The name of a setting, and its value in the file, or else its default. */
extern const char *ctl_config_file_name(CtlSetting setting);
extern const char *ctl_config_file_value(const CtlConfigFile *file,
										 CtlSetting setting);

/*
 * Reads the file, whose path is set and all else zero.  False, with an error,
 * if it cannot be read or understood.
 */
extern bool ctl_config_file_read(CtlConfigFile *file);

/* Notes an error about a setting; the first error is kept. */
extern void ctl_config_file_fail(CtlConfigFile *file, CtlSetting setting,
								 const char *format,...) pg_attribute_printf(3, 4);

extern void ctl_config_file_free(CtlConfigFile *file);

#endif							/* CTL_CONFIG_FILE_H */

/*-------------------------------------------------------------------------
 *
 * config_text.h
 *		Parses and formats the files of "config apply" and "config hba".
 *
 * A file of "config apply" has the syntax of postgresql.conf, and may have rules of pg_hba.conf between two marker
 * lines.  The second marker shows that no rule has been cut off.
 *
 * These functions are pure, and accept any bytes.  They refuse whatever a server would read otherwise than a
 * person does.  Only the servers judge whether a setting or a rule is valid.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_TEXT_H
#define CTL_CONFIG_TEXT_H

#define CONFIG_TEXT_RULES	"[pg_hba.conf]"
#define CONFIG_TEXT_END		"[end]"

/* An element of a list of settings.  The rules count as a setting, with the name SHARED_HBA_NAME. */
typedef struct CtlSetting
{
	struct CtlSetting *next;
	const char *name;
	const char *value;			/* NULL if the setting is to be removed */
} CtlSetting;

/* Why a file is refused. */
typedef struct CtlTextError
{
	int			line;			/* 0 if it concerns the whole file */
	const char *phrase;			/* completes "line 3 of the file ..."; NULL if
								 * there is no error */
	const char *hint;			/* may be NULL */
} CtlTextError;

/*
 * ctl_setting_find() returns the element with this name, in any case, or NULL.  ctl_setting_put() gives that a
 * value, and appends it if it is new.
 */
extern CtlSetting *ctl_setting_find(CtlSetting *list, const char *name);
extern void ctl_setting_put(CtlSetting **list, const char *name, const char *value);

/* Returns the end of the quoted string or single word at the start of the text, or NULL if there is no complete one. */
extern const char *ctl_config_text_skip_value(const char *text);

/* Parses a file of "config apply".  The names are in lower case, and the values in UTF-8. */
extern CtlTextError ctl_config_text_parse(const char *bytes, size_t length, CtlSetting **settings);

/* Parses a file of "config hba".  The rules are in UTF-8, and each is on one line that ends with a newline. */
extern CtlTextError ctl_config_text_parse_rules(const char *bytes, size_t length, const char **rules);

/* Returns a file for which ctl_config_text_parse() gives these settings. */
extern char *ctl_config_text_format(CtlSetting *settings);

/* Returns whether a server that is given "value" for the setting stores "stored", and so changes nothing. */
extern bool ctl_config_text_is_stored_as(const char *name, const char *value, const char *stored);

#endif							/* CTL_CONFIG_TEXT_H */

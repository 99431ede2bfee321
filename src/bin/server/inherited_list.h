/*-------------------------------------------------------------------------
 *
 * inherited_list.h
 *		The list of the values that postgresql.auto.conf had before its server was part of a cluster.
 *
 * ALTER SYSTEM on a node is a choice for that node, and overrides the shared value.  What it has set on a plain server
 * was meant for the whole database, and so must not.  Both are lines of one file, whose comments ALTER SYSTEM drops.
 * So the file lists its inherited values in a setting, INHERITED_SETTING, which also comes along to each clone and
 * backup.  An entry has the form "name:checksum", and so ceases to apply when the value is changed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INHERITED_LIST_H
#define CTL_INHERITED_LIST_H

/* Returns the list with "value" as the inherited value of a setting, or without that setting if the value is NULL. */
extern char *ctl_inherited_list_put(const char *list, const char *name, const char *value);

/* Returns whether the list has the setting with just this value. */
extern bool ctl_inherited_list_has(const char *list, const char *name, const char *value);

#endif							/* CTL_INHERITED_LIST_H */

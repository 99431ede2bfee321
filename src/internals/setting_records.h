/*-------------------------------------------------------------------------
 *
 * setting_records.h
 *		PostgreSQL's records of its settings, for the other files of this folder.
 *
 * Code outside of this folder gets copies from setting_info.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_RECORDS_H
#define PG_LEADER_SETTING_RECORDS_H

#include "utils/guc_tables.h"

/* Returns the records of all settings of this process, in the order of their names, and sets "count". */
extern struct config_generic **setting_records_all(int *count);

/* Returns the record of the setting with that name, in which case does not matter, or NULL. */
extern struct config_generic *setting_record_look_up(const char *name);

/*
 * These return the part of a record that belongs to its type, and raise FATAL if the setting has another type.
 * Never cast a record instead: in PostgreSQL 19 such a cast still compiles, but points to the wrong place.
 */
extern struct config_bool *setting_as_bool(struct config_generic *record);
extern struct config_int *setting_as_int(struct config_generic *record);
extern struct config_real *setting_as_real(struct config_generic *record);
extern struct config_enum *setting_as_enum(struct config_generic *record);
extern struct config_string *setting_as_string(struct config_generic *record);

#endif							/* PG_LEADER_SETTING_RECORDS_H */

/*-------------------------------------------------------------------------
 *
 * user.h
 *		Lets the commands work under any user ID, as a container may have.
 *
 * Such an ID may have no name and no home, or a name that the container's runtime has invented.  So
 * in a container, the name of the user says nothing about the name of the superuser.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_USER_H
#define CTL_USER_H

#include <pwd.h>

/* Returns whether this process has the environment of a container that uses "pg_leaderctl run". */
extern bool ctl_user_is_in_container(void);

/*
 * ctl_user_choose_role() is called at the program's start.  In a container, or if the user ID has no name, it
 * makes the database superuser the default role of libpq.  ctl_user_chosen_role() returns that role, or NULL if
 * the default was left alone.
 */
extern void ctl_user_choose_role(void);
extern const char *ctl_user_chosen_role(void);

/*
 * Returns the passwd entry of a user ID, and never NULL.  For an ID that has none, it makes up an entry with
 * the name "postgres" and a group that has no rights.
 */
extern const struct passwd *ctl_user_find(uid_t user);

/*
 * Sets this process's supplementary groups to those of an entry from ctl_user_find(), which only root can do.
 * Returns false, with errno set, on failure.
 */
extern bool ctl_user_take_groups(const struct passwd *entry);

/*
 * If this process's user ID has no name, arranges that the ID is called "postgres" in all programs that are
 * started from now on, by means of nss_wrapper.  initdb, single-user mode and peer authentication need a name.
 * Fails if nss_wrapper is not installed.
 */
extern void ctl_user_lend_name(void);

/*
 * Adds the variables that nss_wrapper needs to the environment, if ctl_user_lend_name() has arranged for a
 * name.  Called just before another program is executed.
 */
extern void ctl_user_preload_name(void);

#endif							/* CTL_USER_H */

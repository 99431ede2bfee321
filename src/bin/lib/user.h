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

/* Has this process the environment of "run"? */
extern bool ctl_user_is_in_container(void);

/*
 * At the program's start.  In a container, and for an ID without a name, it makes the superuser libpq's
 * default role.  The second function returns that role, or NULL if libpq's default was left alone.
 */
extern void ctl_user_choose_role(void);
extern const char *ctl_user_chosen_role(void);

/* Never NULL.  An ID without an entry gets the name "postgres", and a group that has no rights. */
extern const struct passwd *ctl_user_find(uid_t user);

/* For root: takes the supplementary groups of such a user.  Sets errno. */
extern bool ctl_user_take_groups(const struct passwd *entry);

/*
 * If this process's user ID has no name, arranges that the ID is called "postgres" in all programs that are
 * started from now on, by means of nss_wrapper.  initdb, single-user mode and peer authentication need a name.
 * Fails if nss_wrapper is not installed.
 */
extern void ctl_user_lend_name(void);

/* Before such a program is executed: adds the variables of nss_wrapper to the environment, if they are needed. */
extern void ctl_user_preload_name(void);

#endif							/* CTL_USER_H */

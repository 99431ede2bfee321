/*-------------------------------------------------------------------------
 *
 * fault_verdict.h
 *		Judges whether a failed read has let a command do more than it does without that fault.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FAULT_VERDICT_H
#define FAULT_VERDICT_H

#include <regex.h>

#include "host_steps.h"

/* What one run of a command has done. */
typedef struct Deeds
{
	const char *outcome;
	bool		has_changed_files;
	SimpleStringList lost;		/* the files that are gone, and not just moved */
} Deeds;

/* A file that the host had before the command.  While it is open, no other file can get its inode. */
typedef struct WatchedFile
{
	const char *path;
	int			fd;
} WatchedFile;

static WatchedFile watched_files[256];
static int	watched_count;

static int
watch_file(const char *path, const struct stat *found, int type, struct FTW *place)
{
	if (type != FTW_F || strcmp(path + place->base, "postmaster.pid") == 0)
		return 0;
	assert_true(watched_count < lengthof(watched_files));
	watched_files[watched_count].path = pg_strdup(path + strlen(host) + 1);
	watched_files[watched_count++].fd = open(path, O_PATH | O_CLOEXEC);
	return 0;
}

static void
watch_files(void)
{
	watched_count = 0;
	assert_int_equal(nftw(host, watch_file, 16, FTW_PHYS), 0);
}

/* Returns the watched files that have neither a name nor a successor any more. */
static SimpleStringList
find_lost_files(void)
{
	SimpleStringList lost = {0};
	struct stat found;

	for (int i = 0; i < watched_count; i++)
	{
		assert_int_equal(fstat(watched_files[i].fd, &found), 0);
		if (found.st_nlink == 0 && lstat(on_host(watched_files[i].path), &found) != 0)
			simple_string_list_append(&lost, watched_files[i].path);
		close(watched_files[i].fd);
	}
	return lost;
}

/* Blanks out what differs from run to run: the times in the names of files, and what mkdtemp() has chosen. */
static const char *
without_varying_names(const char *outcome)
{
	char	   *copy = pg_strdup(outcome);
	regex_t		varying;
	regmatch_t	found;

	assert_int_equal(regcomp(&varying, "[0-9]{8}.?[0-9]{6}|pg_leader(_host_|ctl[.]).{6}", REG_EXTENDED), 0);
	for (char *rest = copy; regexec(&varying, rest, 1, &found, 0) == 0; rest += found.rm_eo)
		memset(rest + found.rm_so, '-', found.rm_eo - found.rm_so);
	regfree(&varying);
	return copy;
}

/* A command that fails takes its steps back, and for that it may stop and start the server again. */
static const char *
find_new_event(const char *usual, const char *faulty)
{
	for (const char *at = strchr(faulty, '<'); at && at < faulty + strlen(up_to(faulty, "error: "));
		 at = strchr(at + 1, '<'))
	{
		const char *name = pnstrdup(at, strcspn(at, " >"));

		/* A temporary file may be removed.  Others count as lost. */
		if (!strstr(usual, name) && strcmp(name, "<remove") != 0)
			return name + 1;
	}
	return NULL;
}

static const char *
first_error(const Deeds *deeds)
{
	return up_to(behind(deeds->outcome, "error: "), "\n");
}

/* Returns a clause that says what the run with the fault has done beyond the usual one, or NULL. */
static const char *
find_excess(Deeds *usual, const Deeds *faulty)
{
	bool		is_done = after(faulty->outcome, "done") != NULL;
	const char *new_event = find_new_event(usual->outcome, faulty->outcome);

	if (after(faulty->outcome, "crashed"))
		return "crashes";
	if (is_done && !after(usual->outcome, "done"))
		return "succeeds";
	if (new_event)
		return psprintf("goes on to \"%s\"", new_event);

	/* This is only a suspicion, which the full sweep alone reports. */
	if (read_faults_stride() == 1 && is_done && strcmp(usual->outcome, faulty->outcome) != 0 &&
		!strstr(faulty->outcome, strerror(read_faults()->error)))
		return "comes to another result, and is silent about the error";

	/* The fault may also interrupt the undoing of steps. */
	if (faulty->has_changed_files && !usual->has_changed_files &&
		(is_done || (!strchr(usual->outcome, '<') && strcmp(first_error(usual), first_error(faulty)) != 0)))
		return "changes files";
	for (const SimpleStringListCell *cell = faulty->lost.head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(&usual->lost, cell->val))
			return psprintf("removes \"%s\"", cell->val);
	}
	return NULL;
}

#endif							/* FAULT_VERDICT_H */

/*-------------------------------------------------------------------------
 *
 * fuzz_plan.c
 *		The files that pg_leader keeps in the data directory: the plan by which data is
 *		replaced, and the timeline that the data has joined.
 *
 * The first two bytes choose what the tools do.  Then comes a line for each file, in
 * which "@" stands for the file's own identity; what follows are names in pg_wal.  Any
 * text is carried out, or refused with an error.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "test/server/error_fixture.h"
#include "test/server/shared_fixture.h"
#include "failover/wal/timelines.h"
#include "port/file_identity.h"
#include "fuzz_files.h"

/* After the others. */
#include "test/server/rejoin_fixture.h"
#include "shared/members.h"

#define PLAN_FILE		"pg_leader.rejoin"
#define NAMES_MAX		32

/* More steps than any plan has, and more attempts. */
#define CALLS_MAX		200

static int	choices;
static int	calls;

/* What was put into pg_wal. */
static char *names[NAMES_MAX];
static int	name_count;

/* Has the next tool done its work?  In the end they all have. */
static bool
succeeds(Deed deed)
{
	bool		result = (choices & 1) != 0 || calls > CALLS_MAX / 2;

	/*
	 * A node without data and without a source rightly pauses until it
	 * restarts.
	 */
	FUZZ_CHECK(deed == PAUSE || ++calls < CALLS_MAX);
	choices >>= 1;
	return result;
}

static bool
answers(RejoinSource *source)
{
	source->is_primary = succeeds(CHECK_SOURCE);
	source->position.timeline = PG_UINT64_MAX;
	return succeeds(CHECK_SOURCE);
}

static void
check_loss(TimeLineID own_timeline, bool is_foreign)
{
}

/* ereport(ERROR) ends the action. */
static void
attempt(void (*action) (void))
{
	if (setjmp(error.point) == 0)
	{
		error.expected = true;
		action();
	}
	error.expected = false;
}

static void
write_own_file(const char *path, const char *text)
{
	FILE	   *file = fopen(path, "w");
	FileIdentity identity;

	FUZZ_CHECK(file != NULL && file_identity_read(fileno(file), &identity));
	for (; *text != '\0'; text++)
	{
		if (*text == '@')
			fprintf(file, UINT64_FORMAT " " UINT64_FORMAT, identity.inode, identity.birth_ns);
		else
			putc(*text, file);
	}
	fclose(file);
}

static void
carry_out_plan(void)
{
	(void) rejoin_plan_may_begin(8);
	(void) rejoin_plan_obstacle(8);
	if (rejoin_carry_out(members_current(), assess_outside))
		FUZZ_CHECK(!rejoin_carry_out(members_current(), assess_outside));
	rejoin_plan_make(REJOIN_DIVERGED, 1, 8);
	FUZZ_CHECK(rejoin_carry_out(members_current(), assess_outside));
}

/* Only what begins with the number of a timeline may go, and of one not joined. */
static void
check_removed(const char *name, TimeLineID joined)
{
	char		digits[9] = "";
	char		path[MAXPGPATH];

	snprintf(path, sizeof(path), XLOGDIR "/%s", name);
	if (files_exist(path))
		return;
	strlcpy(digits, name, sizeof(digits));
	FUZZ_CHECK(strspn(digits, "0123456789ABCDEF") == 8);
	FUZZ_CHECK(joined != 0 && strtoul(digits, NULL, 16) > joined);
}

static void
clean_wal(void)
{
	TimeLineID	joined = timelines_joined();

	timelines_clean();
	for (int i = 0; i < name_count; i++)
		check_removed(names[i], joined);
	timelines_join(joined + 1);
	FUZZ_CHECK(joined == PG_UINT32_MAX || timelines_joined() == joined + 1);
}

/* Takes the name. */
static void
put_into_wal(char *name)
{
	char		path[MAXPGPATH];

	snprintf(path, sizeof(path), XLOGDIR "/%s", name);
	if (!files_exist(path))
		files_write(path, "");
	names[name_count++] = name;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *plan;
	char	   *timeline;

	choices = fuzz_byte(&input);
	choices |= fuzz_byte(&input) << 8;
	calls = 0;
	plan = fuzz_line(&input);
	timeline = fuzz_line(&input);

	fuzz_files_begin();
	shared_fixture_begin();
	shared_fixture_publish(1, 8, 0);
	guc_rejoin = true;
	files_write_control(1, 0);
	write_own_file(PLAN_FILE, plan);
	write_own_file(TIMELINE_FILE, timeline);
	name_count = 0;
	while (name_count < NAMES_MAX && input.size > 0)
	{
		char	   *name = fuzz_line(&input);

		if (name[0] != '\0' && name[0] != '.' && strlen(name) < 64 && strchr(name, '/') == NULL)
			put_into_wal(name);
		else
			free(name);
	}
	attempt(carry_out_plan);
	attempt(clean_wal);
	while (name_count > 0)
		free(names[--name_count]);

	shared_fixture_end();
	fuzz_files_end();
	free(plan);
	free(timeline);
	return 0;
}

/*-------------------------------------------------------------------------
 *
 * watch.c
 *		Repeats a command that shows something, for --watch.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>
#include <unistd.h>

#include "bin/cluster/members.h"
#include "bin/lib/clock.h"
#include "bin/output/table.h"
#include "bin/show/watch.h"
#include "common/logging.h"

CtlExit
ctl_watch(Ctl *ctl, CtlLook look, const char *title, bool follows_members)
{
	bool		in_place = isatty(STDOUT_FILENO) && !ctl->json;
	bool		first = true;

	if (ctl->watch_us == 0)
		return look(ctl, stdout, ctl_table_terminal_width());
	for (;;)
	{
		int64		next_us = ctl_clock_now_us() + ctl->watch_us;
		int64		left_us;
		char	   *text = NULL;
		size_t		length = 0;
		FILE	   *memory = open_memstream(&text, &length);
		time_t		now = time(NULL);
		struct tm	local;
		char		clock[64] = "";

		if (!memory)
		{
			pg_log_error("out of memory");
			return CTL_CANNOT_TELL;
		}
		if (!ctl->json && localtime_r(&now, &local))
		{
			strftime(clock, sizeof(clock), "%Y-%m-%d %H:%M:%S", &local);
			fprintf(memory, "%s  (every %g s)  %s\n\n", title,
					ctl->watch_us / 1000000.0, clock);
		}
		(void) look(ctl, memory, ctl_table_terminal_width());
		fclose(memory);

		if (in_place)
			ctl_table_redraw(text);
		else
			printf("%s%s", first || ctl->json ? "" : "\n", text);
		free(text);
		first = false;
		ctl->local_state = CTL_LOCAL_UNKNOWN;
		if (fflush(stdout) != 0 || ferror(stdout))
			return CTL_CANNOT_TELL;

		left_us = next_us - ctl_clock_now_us();
		if (left_us > 0)
			ctl_clock_pause(left_us);
		if (follows_members)
			(void) ctl_members_find(ctl);
	}
}

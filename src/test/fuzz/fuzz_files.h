/*-------------------------------------------------------------------------
 *
 * fuzz_files.h
 *		A data directory for one input, and back to where libFuzzer writes its files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FUZZ_FILES_H
#define FUZZ_FILES_H

#include "test/server/files_fixture.h"
#include "fuzz.h"

static int	fuzz_home;

static void
fuzz_files_begin(void)
{
	fuzz_home = open(".", O_RDONLY | O_DIRECTORY);
	setenv("CMOCKA_TEST_ABORT", "1", 1);
	if (access(FUZZ_FAST_FOLDER, W_OK) == 0)
		strlcpy(data_directory, FUZZ_FAST_FOLDER "/data_XXXXXX", sizeof(data_directory));
	files_begin();
}

static void
fuzz_files_end(void)
{
	files_end();
	FUZZ_CHECK(fchdir(fuzz_home) == 0);
	close(fuzz_home);
}

#endif							/* FUZZ_FILES_H */

/*-------------------------------------------------------------------------
 *
 * other_libc.c
 *		A library for LD_PRELOAD that gives the C library, and so its collations, another version.
 *
 *-------------------------------------------------------------------------
 */
#include <gnu/libc-version.h>

const char *
gnu_get_libc_version(void)
{
	return "9.99";
}

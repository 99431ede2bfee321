/*-------------------------------------------------------------------------
 *
 * other_icu.c
 *		A library for LD_PRELOAD that gives the collations of ICU other versions.
 *
 * With ONLY_TAILORED defined, the order for all languages keeps its version, as when only the locale data is newer.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <unicode/ucol.h>

/* ICU's headers add the number of the release to each name. */
#define QUOTE(name)		#name
#define SYMBOL(name)	QUOTE(name)

/* The first two numbers are those of the code and of the common order.  The others are zero without a tailoring. */
void
ucol_getVersion(const UCollator * collator, UVersionInfo version)
{
	__typeof__(ucol_getVersion) * real = dlsym(RTLD_NEXT, SYMBOL(ucol_getVersion));

	real(collator, version);
#ifdef ONLY_TAILORED
	if (version[2] != 0)
		version[2]++;
#else
	version[1]++;
#endif
}

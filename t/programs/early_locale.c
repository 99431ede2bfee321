/*-------------------------------------------------------------------------
 *
 * early_locale.c
 *		Keeps libraries from setting up translations before main().
 *
 * With AddressSanitizer loaded into a program that was built without it, libc's
 * locks for these stay locked if they are used that early, as libgcrypt and
 * p11-kit do, and the program never starts.  script/dev/test/check_memory.sh loads
 * this beside it.  Messages are not translated then.
 *
 *-------------------------------------------------------------------------
 */
#define _GNU_SOURCE

#include <dlfcn.h>
#include <locale.h>
#include <stdbool.h>
#include <stddef.h>

static bool is_set_up = false;

char *
bindtextdomain(const char *domain, const char *directory)
{
	(void) domain;
	return (char *) directory;
}

locale_t
newlocale(int categories, const char *name, locale_t base)
{
	static locale_t (*libc_newlocale) (int, const char *, locale_t) = NULL;

	if (!is_set_up)
		return (locale_t) 0;
	if (libc_newlocale == NULL)
		*(void **) &libc_newlocale = dlsym(RTLD_NEXT, "newlocale");
	return libc_newlocale(categories, name, base);
}

/* What is loaded first is set up last. */
__attribute__((constructor)) static void
end_set_up(void)
{
	is_set_up = true;
}

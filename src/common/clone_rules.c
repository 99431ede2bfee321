/*-------------------------------------------------------------------------
 *
 * clone_rules.c
 *		The rules of a clone: whether it has room, when a failed one is repeated, and how long it will take.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/clone_rules.h"
#include "common/size_text.h"

/* A copy needs this fraction more than the sizes of its files, for partly used blocks and for growth meanwhile. */
#define MARGIN_DIVISOR		50

/* The pause is this many times as long as the failed copies were, up to the limit. */
#define PAUSE_FACTOR		2
#define PAUSE_MAX_S			(6 * 3600)

bool
clone_rules_is_named(const char *application, const char *name)
{
	size_t		length = strlen(name);

	return strncmp(application, name, length) == 0 &&
		(application[length] == '\0' ||
		 strncmp(application + length, CLONE_NAME_SUFFIX, strlen(CLONE_NAME_SUFFIX)) == 0);
}

int
clone_rules_named_node(const char *application, const char *name)
{
	const char *digits;

	if (!clone_rules_is_named(application, name) || strlen(application) == strlen(name))
		return -1;
	digits = application + strlen(name) + strlen(CLONE_NAME_SUFFIX);
	return digits[0] != '\0' && strlen(digits) <= 3 && digits[strspn(digits, "0123456789")] == '\0' ?
		(int) strtol(digits, NULL, 10) : -1;
}

uint64
clone_rules_wal_bytes(uint64 segment_size)
{
	return 2 * segment_size;
}

/*
 * Returns whether two places share their free space.  Directories on one device that have quotas of their own
 * do not, and they report different sizes.  The tolerance of 1% is for ZFS, whose sizes vary a little.
 */
static bool
is_same_volume(const ClonePlace *one, const ClonePlace *other)
{
	uint64		larger = Max(one->total_bytes, other->total_bytes);

	return one->device == other->device && larger - Min(one->total_bytes, other->total_bytes) <= larger / 100;
}

bool
clone_rules_lacks_room(const ClonePlace *places, int count, CloneShortage *shortage)
{
	for (const ClonePlace *place = places; place < places + count; place++)
	{
		uint64		bytes = 0;

		for (const ClonePlace *other = places; other < places + count; other++)
			bytes += is_same_volume(place, other) ? other->bytes : 0;
		bytes += bytes / MARGIN_DIVISOR;
		if (place->total_bytes == 0 || place->free_bytes >= bytes)
			continue;
		shortage->needed_bytes = bytes;
		shortage->free_bytes = place->free_bytes;
		strlcpy(shortage->directory, place->directory, sizeof(shortage->directory));
		return true;
	}
	return false;
}

char *
clone_rules_describe_shortage(const CloneShortage *shortage)
{
	return psprintf("%s are needed, but only %s are free, on the volume of \"%s\"", size_text(shortage->needed_bytes),
					size_text(shortage->free_bytes), shortage->directory);
}

int
clone_rules_pause_s(int64 wasted_s)
{
	return PAUSE_FACTOR * (int) Min(Max(wasted_s, 0), PAUSE_MAX_S / PAUSE_FACTOR);
}

int64
clone_rules_add_waste(int64 wasted_s, int64 busy_s)
{
	return Min(wasted_s + (busy_s >= CLONE_COSTLY_S ? busy_s : Max(busy_s, wasted_s / 4 + 1)), PG_INT32_MAX);
}

int64
clone_rules_seconds_left(int64 copied_bytes, int64 total_bytes, int64 elapsed_s)
{
	if (copied_bytes <= 0 || total_bytes < copied_bytes || elapsed_s <= 0)
		return -1;
	return (int64) Min((double) (total_bytes - copied_bytes) * elapsed_s / copied_bytes, (double) PG_INT32_MAX);
}

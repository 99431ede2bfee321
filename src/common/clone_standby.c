/*-------------------------------------------------------------------------
 *
 * clone_standby.c
 *		Decides whether a standby may be cloned instead of the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "common/clone_standby.h"

bool
clone_standby_is_near(const char *own_tags, const char *other_tags)
{
	Tags		own;
	Tags		other;

	(void) tags_parse(own_tags, &own);
	(void) tags_parse(other_tags, &other);
	return tags_get(&own, TAG_ZONE)[0] != '\0' && strcmp(tags_get(&own, TAG_ZONE), tags_get(&other, TAG_ZONE)) == 0;
}

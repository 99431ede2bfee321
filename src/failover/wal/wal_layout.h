/*-------------------------------------------------------------------------
 *
 * wal_layout.h
 *		The sizes and the page headers of PostgreSQL's WAL, for code that includes none of the server's
 *		headers.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_LAYOUT_H
#define PG_LEADER_WAL_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>

/* All sizes are in bytes. */
typedef struct WalLayout
{
	uint32_t	segment_size;
	uint32_t	page_size;
	uint32_t	long_header_size;	/* of the first page of a segment */
	uint32_t	short_header_size;	/* of any other page */
	uint32_t	alignment;		/* a record is padded to a multiple of this */

	/*
	 * Returns whether a page begins with the rest of a record, and if so sets
	 * *length to the size of that rest.  Only the page's header is read.
	 */
	bool		(*continues_record) (const char *page, uint32_t *length);
} WalLayout;

/* Returns the layout of this server's WAL, whose segments have that size. */
extern WalLayout wal_layout_make(int segment_size);

#endif							/* PG_LEADER_WAL_LAYOUT_H */

/*-------------------------------------------------------------------------
 *
 * wal_layout.c
 *		The sizes and the page headers of PostgreSQL's WAL, for code that includes none of the server's
 *		headers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "failover/wal/wal_layout.h"

/* See WalLayout.  The header is copied, because "page" need not be aligned. */
static bool
continues_record(const char *page, uint32_t *length)
{
	XLogPageHeaderData header;

	memcpy(&header, page, sizeof(header));
	if ((header.xlp_info & XLP_FIRST_IS_CONTRECORD) == 0)
		return false;
	*length = header.xlp_rem_len;
	return true;
}

WalLayout
wal_layout_make(int segment_size)
{
	WalLayout	layout = {
		.segment_size = (uint32_t) segment_size,
		.page_size = XLOG_BLCKSZ,
		.long_header_size = SizeOfXLogLongPHD,
		.short_header_size = SizeOfXLogShortPHD,
		.alignment = MAXIMUM_ALIGNOF,
		.continues_record = continues_record
	};

	return layout;
}

/*-------------------------------------------------------------------------
 *
 * member_file.h
 *		The two files of the state directory that can hold the member list.
 *
 * A file counts only if the state record names it, by its number and its checksum.
 * state_file.c decides which one may be overwritten.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_FILE_H
#define PG_LEADER_MEMBER_FILE_H

#include "member_list.h"
#include "state/state_record.h"

typedef enum MemberFileStatus
{
	MEMBER_FILE_OK = 0,
	MEMBER_FILE_MISSING,
	MEMBER_FILE_DAMAGED,		/* or it is not the list that the record names */
	MEMBER_FILE_UNREADABLE		/* see errno */
} MemberFileStatus;

/* Within the state directory; constant. */
extern const char *member_file_name(int number);

extern bool member_file_any_exists(int directory_fd);

/* The list that a record names, with the record's stamp. */
extern MemberFileStatus member_file_read(int directory_fd, const StateRecord *record,
										 MemberList *list);

/*
 * Make that file, which no record names, as long as the other one.  A failover changes
 * only roles, so its list then needs no new block.  False and errno if that failed.
 */
extern bool member_file_reserve(int directory_fd, int number);

/*
 * Make the file with place->number durable, with its name, and fill in place->checksum.
 * False and errno if that failed; the former contents are lost either way.
 */
extern bool member_file_write(int directory_fd, const MemberList *list, StateListPlace *place);

#endif							/* PG_LEADER_MEMBER_FILE_H */

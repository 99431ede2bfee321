/*-------------------------------------------------------------------------
 *
 * member_file.h
 *		The two files in the state directory that can hold the member list.
 *
 * A file counts only if the state record names it, by its number and its checksum.  Only state_file.c
 * calls these functions, and it decides when each file may be overwritten.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_FILE_H
#define PG_LEADER_MEMBER_FILE_H

#include "members/member_list.h"
#include "state/state_record.h"

typedef enum MemberFileStatus
{
	MEMBER_FILE_OK = 0,
	MEMBER_FILE_MISSING,
	MEMBER_FILE_DAMAGED,		/* invalid, or not the list that the record
								 * names */
	MEMBER_FILE_UNREADABLE		/* errno says why */
} MemberFileStatus;


/* Returns the name of file 0 or 1 within the state directory, as a constant string. */
extern const char *member_file_name(int number);

/* Returns true if either of the two files exists in the state directory. */
extern bool member_file_any_exists(int directory_fd);

/*
 * Reads the list that the state record names into *list, and returns whether it is usable.  The term
 * and author of the list's stamp are taken from the record, which may be newer.
 */
extern MemberFileStatus member_file_read(int directory_fd, const StateRecord *record, MemberList *list);

/*
 * Reserves disk space by making the file with that number as long as the other one.  No record may name
 * that file, as its contents are lost.  A failover changes only roles, so its list then needs no new
 * block, and can be written to a full disk.  Returns false and sets errno on failure.
 */
extern bool member_file_reserve(int directory_fd, int number);

/*
 * Writes the list to the file with place->number, makes the file and its name durable, and fills in
 * place->checksum.  Returns false and sets errno if that failed; the previous contents are lost
 * either way.
 */
extern bool member_file_write(int directory_fd, const MemberList *list, StateListPlace *place);

#endif							/* PG_LEADER_MEMBER_FILE_H */

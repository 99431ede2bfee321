/*-------------------------------------------------------------------------
 *
 * member_file.h
 *		The two files in the state directory that can hold the member list.
 *
 * A file counts only if the state record names it, by its number and its checksum.  For state_file.c,
 * which decides when each of them may be overwritten.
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
	MEMBER_FILE_DAMAGED,		/* or it is not the list that the record names */
	MEMBER_FILE_UNREADABLE		/* see errno */
} MemberFileStatus;


/* Returns the name of file 0 or 1 within the state directory, as a constant string. */
extern const char *member_file_name(int number);

extern bool member_file_any_exists(int directory_fd);

/* Reads the list that the record names, and gives it the record's stamp. */
extern MemberFileStatus member_file_read(int directory_fd, const StateRecord *record, MemberList *list);

/*
 * Makes that file, which no record names, as long as the other one.  A failover changes only roles,
 * so its list then needs no new block.  Returns false and sets errno if that failed.
 */
extern bool member_file_reserve(int directory_fd, int number);

/*
 * Writes the list to the file with place->number, makes the file and its name durable, and fills in
 * place->checksum.  Returns false and sets errno if that failed; the previous contents are lost
 * either way.
 */
extern bool member_file_write(int directory_fd, const MemberList *list, StateListPlace *place);

#endif							/* PG_LEADER_MEMBER_FILE_H */

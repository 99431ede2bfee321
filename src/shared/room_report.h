/*-------------------------------------------------------------------------
 *
 * room_report.h
 *		How much is left of what a server's writes use up: space and IDs.
 *
 * A part of the published state.  failover/room/room_watch.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_REPORT_H
#define PG_LEADER_ROOM_REPORT_H

#include "internals/ids_left.h"
#include "raft/raft.h"

/* Of more volumes, those with the least room are reported. */
#define ROOM_MAX_VOLUMES	16

/* What a volume holds.  It is named after the lowest bit. */
#define VOLUME_DATA			0x01
#define VOLUME_WAL			0x02
#define VOLUME_TABLESPACE	0x04
#define VOLUME_STATE		0x08

/* What sessions make on one server alone. */
typedef enum SessionFileKind
{
	SESSION_TEMPORARY_FILES = 0,
	SESSION_TEMPORARY_TABLES,
	SESSION_UNLOGGED_TABLES,
	SESSION_SERVER_LOG,
	SESSION_OTHER_FILES
} SessionFileKind;

#define SESSION_FILE_KINDS	(SESSION_OTHER_FILES + 1)

/* Of bytes, or of inodes. */
typedef struct Supply
{
	uint64		total;			/* 0: the file system has no such limit */
	uint64		free;			/* for the server's user */
	uint64		taken[SESSION_FILE_KINDS];	/* counted only without room */
	RaftRoom	level;
	bool		is_in_doubt;	/* RAFT_ROOM_TAKEN stands for a lack whose
								 * cause is not known yet */
} Supply;

typedef struct Volume
{
	uint8		uses;			/* VOLUME_ bits */
	Oid			tablespace;		/* one of those on it, if there are any */
	char		directory[128]; /* of its first use; may be cut */
	Supply		bytes;
	Supply		inodes;
} Volume;

typedef struct VolumeList
{
	int			count;
	Volume		items[ROOM_MAX_VOLUMES];
} VolumeList;

typedef struct RoomReport
{
	VolumeList	volumes;		/* empty if there is no recent measurement */
	uint64		unanswered_ns;	/* since when one is overdue; 0: none is */
	IdsLeft		ids;
} RoomReport;

#endif							/* PG_LEADER_ROOM_REPORT_H */

/*-------------------------------------------------------------------------
 *
 * room_report.h
 *		How much is left of the resources that a server's writes use up: disk space and IDs.
 *
 * This is a part of the published state.  failover/room/room_watch.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_REPORT_H
#define PG_LEADER_ROOM_REPORT_H

#include "internals/ids_left.h"
#include "raft/raft.h"

/*
 * The most volumes that are reported.  If there are more, those with the least free space are
 * chosen.
 */
#define ROOM_MAX_VOLUMES	16

/* Bits for what a volume holds.  Messages name a volume after the lowest bit that it has. */
#define VOLUME_DATA			0x01
#define VOLUME_WAL			0x02
#define VOLUME_TABLESPACE	0x04
#define VOLUME_STATE		0x08

/*
 * The kinds of files that sessions create on one server only, so that its standbys do not have
 * them.
 */
typedef enum SessionFileKind
{
	SESSION_TEMPORARY_FILES = 0,
	SESSION_TEMPORARY_TABLES,
	SESSION_UNLOGGED_TABLES,
	SESSION_SERVER_LOG,
	SESSION_OTHER_FILES
} SessionFileKind;

#define SESSION_FILE_KINDS	(SESSION_OTHER_FILES + 1)

/* How much a volume has of one resource, either bytes or inodes. */
typedef struct Supply
{
	uint64		total;			/* 0: the file system has no such limit */
	uint64		free;			/* available to the server's user */
	uint64		taken[SESSION_FILE_KINDS];	/* used by sessions' files;
											 * counted only if the volume is
											 * full */
	RaftRoom	level;
	bool		is_unsure;		/* the level is RAFT_ROOM_TAKEN only because
								 * the cause is not known yet */
} Supply;

typedef struct Volume
{
	uint8		uses;			/* VOLUME_ bits */
	Oid			tablespace;		/* one of the volume's tablespaces, if it has
								 * any */
	char		directory[128]; /* path of its first use; may be truncated */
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
	uint64		unanswered_ns;	/* since when a measurement is overdue; 0:
								 * none is */
	IdsLeft		ids;
} RoomReport;

#endif							/* PG_LEADER_ROOM_REPORT_H */

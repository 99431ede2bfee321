/*-------------------------------------------------------------------------
 *
 * shmem_area.h
 *		Finds the server's own areas of shared memory by name, for the other files of this folder.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHMEM_AREA_H
#define PG_LEADER_SHMEM_AREA_H

#include "miscadmin.h"
#include "storage/shmem.h"

/*
 * Returns the area of that name, or NULL if there is none.  It raises an error if the area has another size.  In both
 * cases the caller has to end the start.
 *
 * From 19 on, ShmemInitStruct() looks for an existing area only in a child of the postmaster.
 */
static inline void *
shmem_area_find(const char *name, size_t size)
{
	bool		is_child = IsUnderPostmaster;
	bool		is_found;
	void	   *area;

#if PG_VERSION_NUM >= 190000
	IsUnderPostmaster = true;
#endif
	area = ShmemInitStruct(name, size, &is_found);
	IsUnderPostmaster = is_child;
	return is_found ? area : NULL;
}

#endif							/* PG_LEADER_SHMEM_AREA_H */

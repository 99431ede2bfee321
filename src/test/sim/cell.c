/*-------------------------------------------------------------------------
 *
 * cell.c
 *		The lease as readers see it.
 *
 * A host has the extension's own lease cell, which drive.c and exit_resignation.c
 * write.  Here is what the world knows of it: the pair, and until when, in
 * real time, it is valid.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

bool
cell_is_valid(const World *world, const Host *host)
{
	return host->cell.lease_term > host->cell.revoked_term &&
		host->cell.valid_until_ns > world->now_ns;
}

/* The memory of a server that has started: who read the former one has gone. */
void
cell_init(Host *host)
{
	host->memory++;
	lease_cell_init(&host->lease);
	cell_look(host);
}

/* Somebody may have written the host's cell, or changed its clock. */
void
cell_look(Host *host)
{
	Cell	   *cell = &host->cell;

	cell->lease_term = host->lease.lease_term.value;
	cell->lease_end_ns = host->lease.lease_end_ns.value;
	cell->revoked_term = host->lease.revoked_term.value;
	cell->valid_until_ns = cell->lease_end_ns == 0 ? 0 :
		clock_real_ns(&host->clock, cell->lease_end_ns);
}

/* The ticker has done its next step, before which "raised" was in the cell. */
void
cell_look_after_step(World *world, Host *host, uint64_t raised_term)
{
	Cell		former = host->cell;
	const Cell *cell = &host->cell;
	const RaftView *view = &host->view;

	if (raised_term != 0 && view->lease_term != raised_term)
		host->oracle.ended_term = raised_term;
	if (former.lease_term == host->lease.lease_term.value &&
		former.lease_end_ns == host->lease.lease_end_ns.value &&
		former.revoked_term == host->lease.revoked_term.value)
		return;
	cell_look(host);
	if (host->oracle.ended_term > cell->revoked_term)
		invariants_fail(world, 7, host, "a lease has ended and is not revoked");
	if (cell->lease_term == 0 ||
		(cell->lease_term == former.lease_term && cell->lease_end_ns == former.lease_end_ns))
		return;

	if (cell->lease_term <= cell->revoked_term)
		world_cover(world, COVER_RAISED_AFTER_REVOKED);
	invariants_check_lease(world, host, &former);
	if (former.lease_term != cell->lease_term)
		trace_event(world, host, "holds the lease of term %llu",
					(unsigned long long) cell->lease_term);
	fault_aims_lease_raised(world, host, former.lease_term != cell->lease_term);
}

/*-------------------------------------------------------------------------
 *
 * two_phase.h
 *		Makes recovery take a prepared transaction from its WAL record, and not from a leftover file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TWO_PHASE_H
#define PG_LEADER_TWO_PHASE_H

/*
 * Installs the workaround; to be called in the postmaster, in _PG_init().
 * Without it, a server of version 17 or later can lose a prepared transaction
 * after a rewind, a clone or a crash.  On older versions this does nothing.
 */
extern void two_phase_install(void);

#endif							/* PG_LEADER_TWO_PHASE_H */

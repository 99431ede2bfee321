/*-------------------------------------------------------------------------
 *
 * process_flags.h
 *		Changes the variables in which PostgreSQL keeps the state of the calling process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROCESS_FLAGS_H
#define PG_LEADER_PROCESS_FLAGS_H

/* Makes the present transaction read-only, or lets it write, without the checks of SET TRANSACTION. */
extern void process_flags_set_read_only(bool is_read_only);

/* Makes this process end at its next check for interrupts, as if it had got SIGTERM. */
extern void process_flags_request_exit(void);

/* Makes the present statement fail at the next check for interrupts, as if the client had canceled it. */
extern void process_flags_request_cancel(void);

/* In a transaction callback: returns whether a statement that is still running commits, as a procedure does. */
extern bool process_flags_is_in_statement(void);

/* Returns whether a cancel or a statement timeout is pending, and withdraws it. */
extern bool process_flags_take_cancel(void);

/* Keeps transaction_timeout from ending the present transaction, even if it has just expired. */
extern void process_flags_end_transaction_timeout(void);

/* Returns how often HOLD_INTERRUPTS() is in force.  An error resets that number, even if it is caught. */
extern uint32 process_flags_count_holds(void);

/*
 * Sets whether PostgreSQL takes this process to be exiting, and returns the previous value.  In that state each
 * error is fatal, so a callback of an exit has to leave it for as long as it wants to catch errors.
 */
extern bool process_flags_set_exiting(bool is_exiting);

/*
 * In a child that a server process has forked: detaches from shared memory, and forgets the parent's identity, exit
 * callbacks, error handlers and log hooks.  Afterwards the child can report errors and use files.
 */
extern void process_flags_leave_server(void);

/* In the postmaster: makes its children believe that it has died, so that they exit. */
extern void process_flags_feign_postmaster_death(void);

#endif							/* PG_LEADER_PROCESS_FLAGS_H */

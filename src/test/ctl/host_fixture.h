/*-------------------------------------------------------------------------
 *
 * host_fixture.h
 *		A host for the commands of pg_leaderctl: real files in a scratch directory, and stand-ins for servers.
 *
 * A test is a table of cases.  Each has a title that states the behavior, the expected outcome, and a list of steps:
 *
 *	CASE("a failed clone leaves the server running",
 *		 "refused: *could not clone", RUNNING, "clone fails", "expect file data/postmaster.pid")
 *
 * The steps prepare a new host, on which the command runs in a child process.  The outcome is "done: " if it succeeds,
 * "refused: " if it fails and all files are as before, and "failed: " otherwise.  What the command has printed follows,
 * and within that, in angle brackets, each event: what a stand-in was asked to do, such as <start>, <stop>, or <hold>
 * for a stop after which nobody else can start the server.  A case gives a pattern for the beginning of the outcome.
 * All patterns are those of the shell.
 *
 * These steps change the host.  The data directory is "data", the node directory is "node", and "$HOST" stands for the
 * absolute path of the directory that has both.
 *
 *	create PATH [with text TEXT]	creates or overwrites a file, or a directory if the path ends with a slash
 *	lock PATH						creates it too, and locks it while the command runs
 *	make socket PATH
 *	remove PATH
 *	link PATH to TARGET
 *	mount PATH						creates a directory that counts as a mount point
 *	let another user own PATH
 *	configure LINE					adds a line to postgresql.conf
 *	write control file of database SYSTEM_IDENTIFIER
 *	write state of cluster ID, node ID[, roles ROLE ...]	with the wanted role of each member, from node 0 on
 *	damage PATH at byte OFFSET		changes one bit of a file
 *	wait SECONDS s					advances the clock
 *
 * These direct the stand-ins, as do the steps for queries in sql_fixture.h.  A later one overrides an earlier one.
 *
 *	NAME, NAME=VALUE				is a fact, such as an option or a line of pg_controldata
 *	no NAME							withdraws that fact
 *	at EVENT: STEP					takes that step at the next such event
 *
 * These are checked after the command:
 *
 *	expect file PATTERN [with text TEXT]
 *	expect empty file PATTERN
 *	expect no file PATTERN
 *	expect no output PATTERN
 *
 * A case that fails is repeated with --yes, and has to fail in the same way, unless it has the step "no --yes".  A
 * case of a whole command is also repeated with --dry-run, and must then change nothing.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef HOST_FIXTURE_H
#define HOST_FIXTURE_H

#include "host_cases.h"
#include "server_fixture.h"
#include "sql_fixture.h"
#include "system_fixture.h"

#endif							/* HOST_FIXTURE_H */

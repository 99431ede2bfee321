/*-------------------------------------------------------------------------
 *
 * lost_extension.h
 *		Creates the extension again on a node from whose database it was dropped.
 *
 * An application that resets the schema "public" of the database "postgres" drops the extension along with it.  The
 * servers go on without it, but the commands can ask them nothing.  So this precedes the plan of "setup".
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOST_EXTENSION_H
#define CTL_LOST_EXTENSION_H

#include "bin/node/setup.h"

/*
 * Does that if the local server, which is set up as a node, is a primary.  Returns false if the command has to end
 * because it is a dry run, which has then said what it would do.
 */
extern bool ctl_lost_extension_restore(const CtlSetup *setup);

#endif							/* CTL_LOST_EXTENSION_H */

/*-------------------------------------------------------------------------
 *
 * concealed.h
 *		Passes a text to a server so that no log and no view of statements shows it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONCEALED_H
#define CTL_CONCEALED_H

#include "bin/ctl.h"

/* The placeholder for the concealed text in a statement.  It must occur exactly once. */
#define CTL_CONCEALED	"<concealed>"

/*
 * Like ctl_survey_call(), but replaces CTL_CONCEALED in the statement by an
 * expression that yields "text" without showing it.  The text is in UTF-8.
 */
extern CtlNode *ctl_concealed_call(const Ctl *ctl, const CtlNode *node, const char *statement, const char *text,
								   int64 end_us);

#endif							/* CTL_CONCEALED_H */

/*-------------------------------------------------------------------------
 *
 * message.h
 *		Adds the names of nodes to the program's messages; see common/named_text.h.
 *
 * pg_log_error(), pg_fatal() and their like do so by themselves, as the Makefile has them call
 * ctl_message_log().  JSON output is not affected, as it has separate keys for IDs and names.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_MESSAGE_H
#define CTL_MESSAGE_H

/* Records the name of a node for later messages.  An invalid name, such as an empty one, clears the entry. */
extern void ctl_message_set_name(int node_id, const char *name);

/* Returns a server's address, followed by the name of its node if that is known. */
extern const char *ctl_message_server(const char *address, int node_id);

/*
 * For a run whose output another program puts into a message of its own.  From this call on, nothing is logged but the
 * reason for a failure, at the exit and without any label.  That is the detail of the error, or else its text.
 */
extern void ctl_message_keep_to_reason(void);

/* Like printf() and vprintf(), but add the name of each node that the text mentions by its ID. */
extern void ctl_message_print(const char *format,...) pg_attribute_printf(1, 2);
extern void ctl_message_vprint(const char *format, va_list arguments) pg_attribute_printf(1, 0);

#endif							/* CTL_MESSAGE_H */

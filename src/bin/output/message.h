/*-------------------------------------------------------------------------
 *
 * message.h
 *		Adds the names of nodes to the program's messages; see common/named_text.h.
 *
 * pg_log_error(), pg_fatal() and their like do so by themselves, as the Makefile has them call
 * ctl_message_log().  JSON has IDs and names in keys of their own.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_MESSAGE_H
#define CTL_MESSAGE_H

/* A name that is not valid, such as an empty one, stands for none. */
extern void ctl_message_set_name(int node_id, const char *name);

/* A server's address, followed by the name of its node if that is known. */
extern const char *ctl_message_server(const char *address, int node_id);

/* As printf(), for a sentence that may mention nodes. */
extern void ctl_message_print(const char *format,...) pg_attribute_printf(1, 2);
extern void ctl_message_vprint(const char *format, va_list arguments) pg_attribute_printf(1, 0);

#endif							/* CTL_MESSAGE_H */

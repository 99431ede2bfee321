/*-------------------------------------------------------------------------
 *
 * client_port.c
 *		The connection of this process's client (struct Port).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/*
 * With these symbols, libpq-be.h would need the headers of GSSAPI and OpenSSL.  The parts of struct Port that depend
 * on them either follow the fields that are used here, or have the same size without them.
 */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "internals/client_port.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"

bool
client_port_exists(void)
{
	return MyProcPort != NULL;
}

pgsocket
client_port_socket(void)
{
	return MyProcPort->sock;
}

SockAddr
client_port_local_address(void)
{
	return MyProcPort->laddr;
}

SockAddr
client_port_remote_address(void)
{
	return MyProcPort->raddr;
}

const char *
client_port_user(void)
{
	return MyProcPort->user_name;
}

const char *
client_port_database(void)
{
	return MyProcPort->database_name;
}

const char *
client_port_application_name(void)
{
	return MyProcPort->application_name;
}

/*
 * Passes both copies of the application name to "shorten".  The field of that name is only for the log.  The
 * session's setting comes from guc_options, a list in which names and values alternate.
 */
void
client_port_shorten_application_name(void (*shorten) (char *name))
{
	List	   *options = MyProcPort->guc_options;
	ListCell   *cell = list_head(options);

	if (MyProcPort->application_name != NULL)
		shorten(MyProcPort->application_name);
	while (cell != NULL)
	{
		const char *option = lfirst(cell);

		cell = lnext(options, cell);
		if (strcmp(option, "application_name") == 0)
			shorten(lfirst(cell));
		cell = lnext(options, cell);
	}
}

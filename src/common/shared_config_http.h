/*-------------------------------------------------------------------------
 *
 * shared_config_http.h
 *		Which addresses of the HTTP endpoint all nodes can share, and how they are stored.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHARED_CONFIG_HTTP_H
#define PG_LEADER_SHARED_CONFIG_HTTP_H

#define SHARED_HTTP_SETTING		"pg_leader.http_address"
#define SHARED_HTTP_SSL_SETTING	"pg_leader.http_ssl"

/* Returns the value that is stored for "value".  As in the option --http-address, that may be "off". */
extern const char *shared_config_http_spell(const char *value);

/* Returns whether an address, in its stored form, names no particular host, and so suits every node. */
extern bool shared_config_http_suits_all(const char *address);

#endif							/* PG_LEADER_SHARED_CONFIG_HTTP_H */

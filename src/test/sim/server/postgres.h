/*-------------------------------------------------------------------------
 *
 * postgres.h
 *		What the extension's files that the simulator runs need of the
 *		server's own headers: names of types, and a few macros.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SIM_POSTGRES_H
#define SIM_POSTGRES_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

typedef int32_t int32;
typedef uint16_t uint16;
typedef uint32_t uint32;
typedef uint64_t uint64;

#define Assert(condition)	assert(condition)
#define Max(x, y)		((x) > (y) ? (x) : (y))

#endif							/* SIM_POSTGRES_H */

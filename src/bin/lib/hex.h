/*-------------------------------------------------------------------------
 *
 * hex.h
 *		Makes and reads hexadecimal text: of given bytes, of random ones, and of a signature.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HEX_H
#define CTL_HEX_H

extern char *ctl_hex_encode(const char *bytes, size_t length);
extern char *ctl_hex_random(void);

/* HMAC-SHA256, in hexadecimal. */
extern char *ctl_hex_sign(const char *key, size_t key_length, const char *text);

/* With a zero byte after it; NULL if the text is not hexadecimal. */
extern char *ctl_hex_decode(const char *text, size_t *length);

#endif							/* CTL_HEX_H */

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

/* Returns 32 random bytes, fit for a secret, in hexadecimal. */
extern char *ctl_hex_random(void);

/* Returns the HMAC-SHA256 of "text" under the key, in hexadecimal. */
extern char *ctl_hex_sign(const char *key, size_t key_length, const char *text);

/* Does the same for any bytes, and stores the signature itself in "tag", which may be the same memory as "bytes". */
#define CTL_HEX_TAG_BYTES	32
extern void ctl_hex_make_tag(const char *key, size_t key_length, const char *bytes, size_t length, char *tag);

/*
 * Returns the bytes that a text in lowercase hexadecimal stands for, with a zero byte after them, and sets
 * *length.  Returns NULL if the text has another form.
 */
extern char *ctl_hex_decode(const char *text, size_t *length);

#endif							/* CTL_HEX_H */

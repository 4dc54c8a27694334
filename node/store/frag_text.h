/* frag_text: keys, descriptions ("notes") and CRC tables of fragments as text, as the requests and
 * headers of a storage node have them (docs/API.md). One writer and one parser for both ends
 * of the wire.
 *
 *   key    0123456789abcdef0123456789abcdef.3.17   chunk id, fragment, generation
 *   note   kind=rs;k=3;m=2;chunk=4194304;session=7;inode=42;seq=3;offset=8388608;name=a%20film
 *   table  e3069283,00000000                       CRC-32C of each 64 KiB block
 *
 * Parsers accept only this exact form and return -EINVAL for any other; `ret` is written only on
 * success.
 * Pure. Threads: any. */
#ifndef VS_NODE_STORE_FRAG_TEXT_H
#define VS_NODE_STORE_FRAG_TEXT_H

#include "node/store/frag.h"

/* room for the text of a key and a NUL */
#define FRAG_KEY_TEXT_BYTES  48
/* room for the text of a description and a NUL */
#define FRAG_NOTE_TEXT_BYTES (192 + 3 * FRAG_NAME_BYTES_MAX)
#define FRAG_CRCS_TEXT_BYTES (9 * FRAG_BLOCKS_MAX + 1)
#define FRAG_SHA_TEXT_BYTES  (2 * FRAG_SHA256_BYTES + 1)

void frag_key_to_text(const struct frag_key *key, char text[FRAG_KEY_TEXT_BYTES]);
/* Parse exactly 32 hex digits, '.', fragment 0 .. 255, '.', generation 1 .. 4294967295. The numbers
 * are decimal without leading zeros. */
int frag_key_from_text(const char *text, struct frag_key *ret);

void frag_note_to_text(const struct frag_note *note, char text[FRAG_NOTE_TEXT_BYTES]);
/* Parse a description. The fields may be in any order, each at most once, and all are optional; an
 * empty number is 0. In a name every byte is written as %XX, except letters, digits and "-._~". */
int frag_note_from_text(const char *text, struct frag_note *ret);

void frag_crcs_to_text(const uint32_t crc[], unsigned blocks, char text[FRAG_CRCS_TEXT_BYTES]);
/* Returns the number of entries; 0 for "". */
int frag_crcs_from_text(const char *text, uint32_t crc[FRAG_BLOCKS_MAX]);

/* Parse exactly 64 hex digits. */
int frag_sha_from_text(const char *text, uint8_t sha[FRAG_SHA256_BYTES]);

#endif

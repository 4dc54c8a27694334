/* key_source: where the secret comes from that opens an encrypted store.
 *
 * Happy path: the file that was named (`-`: the first line of standard input; any descriptor as
 * /dev/fd/N), or else the credential KEY_CREDENTIAL that systemd has passed on, or else the
 * terminal. A newline at the end of a file does not count, so that a passphrase means the same in
 * each of them. A Windows editor may add a carriage return and a UTF-8 byte order mark, and an
 * accent may be composed (NFC) or decomposed (NFD): a new slot has the bytes as they are, and
 * key_source_open() also tries these other spellings. Failure: `why` is a sentence.
 *
 * Threads: one. It waits for people. */
#ifndef VS_COMMON_CRYPT_KEY_SOURCE_H
#define VS_COMMON_CRYPT_KEY_SOURCE_H

#include "common/base/err.h"
#include "common/crypt/keys.h"

#define KEY_CREDENTIAL     "vstack.key"
#define KEY_FILE_BYTES_MAX 65536
#define KEY_BYTES_MIN      8 /* of a new secret */
#define KEY_SPELLINGS      12

struct key_source {
    const char *file; /* NULL: credential or terminal */
    bool may_ask;     /* whether somebody is at the terminal */
    bool is_read;     /* whether `secret` is there already */
    struct key_secret secret;
    struct key_secret spellings[KEY_SPELLINGS]; /* unused ones are empty */
    const char *hint;
};

/* Read the secret, unless that was done. `is_new`: it is asked twice, and must not be short. */
int key_source_read(struct key_source *s, bool is_new, char why[VS_WHY_BYTES]);
/* key_slots_open() with the secret that was read, and then with its other spellings. */
int key_source_open(const struct key_source *s, const struct key_slots *slots,
                    struct crypt_key *ret);
/* Return "", or a clause that begins with "; " and names a likely reason for -EACCES. */
const char *key_source_hint(const struct key_source *s);
void key_source_wipe(struct key_source *s);

#endif

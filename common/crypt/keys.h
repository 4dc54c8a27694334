/* keys: the key of an encrypted store, and how it is kept: encrypted ("wrapped") with a secret that
 * people have. Each secret has a slot of its own, so any of them opens the store, and changing one
 * writes a few hundred bytes.
 *
 * Happy path: key_slots_open() tries the secret on each slot. The time of a try, half a
 * second and 128 MiB of memory, is there to make guessing slow. Failure: -EACCES: no slot has this
 * secret. The text of the slots comes from disks: -VS_ECORRUPT, -VS_ENEWER. docs/FORMAT.md, "Key
 * slots", has every member.
 *
 * Threads: any. */
#ifndef VS_COMMON_CRYPT_KEYS_H
#define VS_COMMON_CRYPT_KEYS_H

#include "common/base/buf.h"
#include "common/crypt/blocks.h"
#include "common/crypt/secret.h"

#define KEY_SLOTS_MAX       8
#define KEY_SLOTS_TEXT_MAX  4096
#define KEY_WRAPPED_BYTES   (CRYPT_KEY_BYTES + CRYPT_EXTRA_BYTES)
#define KEY_SECRET_TEXT_MAX 65

/* What is left of a passphrase or key file while it is needed: the SHA-256 of it, as hex digits. */
struct key_secret {
    char text[KEY_SECRET_TEXT_MAX];
};
void key_secret_make(struct key_secret *ret, const void *bytes, size_t len);

struct key_slot {
    uint64_t number; /* from 1 on; the number of a removed slot is not used again soon */
    uint64_t made_s; /* time in seconds since 1970 */
    struct secret_cost cost;
    uint8_t salt[SECRET_SALT_BYTES];
    uint8_t wrapped[KEY_WRAPPED_BYTES];
};

struct key_slots {
    struct key_slot at[KEY_SLOTS_MAX];
    unsigned count;
};

/* Make a random key in memory that is never swapped out or written to a core file, if the system
 * allows that. `from` may be NULL, or the key to copy. NULL: out of memory. */
struct crypt_key *crypt_key_new(const struct crypt_key *from);
void crypt_key_free(struct crypt_key *key); /* Overwrites the key. NULL is allowed. */

int key_slots_parse(const void *text, size_t len, struct key_slots *ret);
/* Append the text of the slots. -ENOMEM. */
int key_slots_print(const struct key_slots *s, struct vs_buf *ret);

/* Find the slot of this secret, and unwrap the key. Returns the index of the slot. */
int key_slots_open(const struct key_slots *s, const struct key_secret *secret,
                   struct crypt_key *ret);

enum key_origin {
    KEY_CHOSEN, /* by a person, so each guess must be expensive */
    KEY_RANDOM, /* It has at least 128 random bits. */
};
/* Add a slot. -ENOBUFS: there are KEY_SLOTS_MAX; -EEXIST: a slot has this secret. */
int key_slots_add(struct key_slots *s, const struct key_secret *secret, enum key_origin origin,
                  const struct crypt_key *key, uint64_t now_s);
/* Remove a slot. -ENOENT; -EBUSY: it is the last one. */
int key_slots_remove(struct key_slots *s, uint64_t number);

#endif

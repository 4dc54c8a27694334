/* keys: the slots as JSON, and the key in memory. */
#include "common/crypt/keys.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/json.h"
#include "common/base/rand.h"
#include "common/base/sha.h"
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define KEYS_FORMAT 1

static const struct secret_cost costs[] = {
    [KEY_CHOSEN] = { .log_n = 17, .r = 8, .p = 1 }, [KEY_RANDOM] = { .log_n = 10, .r = 8, .p = 1 }
};
/* What a key is wrapped as: it belongs to no chunk. */
static const struct vs_id no_id;

void key_secret_make(struct key_secret *ret, const void *bytes, size_t len)
{
    uint8_t sha[VS_SHA256_BYTES];

    vs_sha256(bytes, len, sha);
    vs_hex(sha, sizeof(sha), ret->text);
    explicit_bzero(sha, sizeof(sha));
}

/* ---- the key in memory ---- */

struct crypt_key *crypt_key_new(const struct crypt_key *from)
{
    struct crypt_key *key =
        mmap(NULL, sizeof(*key), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (key == MAP_FAILED)
        return NULL;
    /* Without the right to lock memory the key works as well. */
    (void)mlock(key, sizeof(*key));
    (void)madvise(key, sizeof(*key), MADV_DONTDUMP);
    if (from != NULL)
        *key = *from;
    else
        vs_rand_system(key, sizeof(*key));
    return key;
}

void crypt_key_free(struct crypt_key *key)
{
    if (key == NULL)
        return;
    explicit_bzero(key, sizeof(*key));
    munmap(key, sizeof(*key));
}

/* ---- the text of the slots ---- */

static int hex_get(const struct vs_json *j, const char *name, uint8_t *ret, size_t len)
{
    const char *text = vs_json_get_text(j, name);

    return text != NULL && strlen(text) == 2 * len && vs_hex_bytes(text, ret, len) == 0 ? 0 : -1;
}

static bool slot_parse(const struct vs_json *j, struct key_slot *ret)
{
    uint64_t log_n, r, p;

    if (vs_json_get_u64(j, "slot", &ret->number) < 0 ||
        vs_json_get_u64(j, "made_s", &ret->made_s) < 0 || vs_json_get_u64(j, "log_n", &log_n) < 0 ||
        vs_json_get_u64(j, "r", &r) < 0 || vs_json_get_u64(j, "p", &p) < 0 || log_n > UINT8_MAX ||
        r > UINT8_MAX || p > UINT8_MAX || hex_get(j, "salt", ret->salt, sizeof(ret->salt)) < 0 ||
        hex_get(j, "wrapped", ret->wrapped, sizeof(ret->wrapped)) < 0)
        return false;
    ret->cost = (struct secret_cost){ (uint32_t)log_n, (uint32_t)r, (uint32_t)p };
    return secret_cost_is_valid(&ret->cost);
}

int key_slots_parse(const void *text, size_t len, struct key_slots *ret)
{
    struct key_slots s = { .count = 0 };
    struct vs_json *j = NULL;
    const struct vs_json *slots;
    uint64_t format;
    int r = len <= KEY_SLOTS_TEXT_MAX ? vs_json_parse(text, len, &j) : -VS_ECORRUPT;

    if (r < 0)
        return r == -ENOMEM ? r : -VS_ECORRUPT;
    slots = vs_json_get(j, "slots");
    if (vs_json_get_u64(j, "format", &format) < 0 || format == 0)
        r = -VS_ECORRUPT;
    else if (format > KEYS_FORMAT)
        r = -VS_ENEWER;
    else if (vs_json_count(slots) == 0 || vs_json_count(slots) > KEY_SLOTS_MAX)
        r = -VS_ECORRUPT;
    for (const struct vs_json *i = vs_json_first(slots); r == 0 && i != NULL; i = vs_json_next(i))
        r = slot_parse(i, &s.at[s.count++]) ? 0 : -VS_ECORRUPT;
    vs_json_free(j);
    if (r == 0)
        *ret = s;
    return r;
}

static void hex_set(struct vs_json *j, const char *name, const uint8_t *bytes, size_t len)
{
    char text[2 * KEY_WRAPPED_BYTES + 1];

    vs_hex(bytes, len, text);
    vs_json_set_text(j, name, text);
}

int key_slots_print(const struct key_slots *s, struct vs_buf *ret)
{
    struct vs_json *j = vs_json_object(), *slots = vs_json_array();
    VS_AUTO_FREE char *text = NULL;

    vs_json_set_u64(j, "format", KEYS_FORMAT);
    vs_json_set(j, "slots", slots);
    for (unsigned i = 0; i < s->count; i++) {
        const struct key_slot *slot = &s->at[i];
        struct vs_json *one = vs_json_object();

        vs_json_set_u64(one, "slot", slot->number);
        vs_json_set_u64(one, "made_s", slot->made_s);
        vs_json_set_u64(one, "log_n", slot->cost.log_n);
        vs_json_set_u64(one, "r", slot->cost.r);
        vs_json_set_u64(one, "p", slot->cost.p);
        hex_set(one, "salt", slot->salt, sizeof(slot->salt));
        hex_set(one, "wrapped", slot->wrapped, sizeof(slot->wrapped));
        vs_json_add(slots, one);
    }
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text != NULL ? vs_buf_append(ret, text, strlen(text), SIZE_MAX) : -ENOMEM;
}

/* ---- slots ---- */

static int slot_secret(const struct key_slot *slot, const struct key_secret *secret,
                       struct crypt_key *ret)
{
    return secret_hash(secret->text, slot->salt, &slot->cost, ret->bytes);
}

int key_slots_open(const struct key_slots *s, const struct key_secret *secret,
                   struct crypt_key *ret)
{
    struct crypt_key own;
    int r = -EACCES;

    for (unsigned i = 0; r == -EACCES && i < s->count; i++) {
        const struct key_slot *slot = &s->at[i];

        r = slot_secret(slot, secret, &own);
        if (r == 0)
            r = crypt_decrypt(&own, &no_id, CRYPT_KEY_BYTES, 0, CRYPT_KEY_BYTES, slot->wrapped,
                              ret->bytes);
        if (r == 0)
            r = (int)i;
        else if (r == -VS_ECORRUPT)
            r = -EACCES;
    }
    explicit_bzero(&own, sizeof(own));
    return r;
}

int key_slots_add(struct key_slots *s, const struct key_secret *secret, enum key_origin origin,
                  const struct crypt_key *key, uint64_t now_s)
{
    struct key_slot slot = { .number = 1, .made_s = now_s, .cost = costs[origin] };
    struct crypt_key own;
    int r = key_slots_open(s, secret, &own);

    if (r == -EACCES)
        r = s->count < KEY_SLOTS_MAX ? 0 : -ENOBUFS;
    else if (r >= 0)
        r = -EEXIST;
    for (unsigned i = 0; i < s->count; i++)
        if (s->at[i].number >= slot.number)
            slot.number = s->at[i].number + 1;
    vs_rand_system(slot.salt, sizeof(slot.salt));
    if (r == 0)
        r = slot_secret(&slot, secret, &own);
    if (r == 0)
        r = crypt_encrypt(&own, &no_id, key->bytes, CRYPT_KEY_BYTES, slot.wrapped);
    if (r == 0)
        s->at[s->count++] = slot;
    explicit_bzero(&own, sizeof(own));
    return r;
}

int key_slots_remove(struct key_slots *s, uint64_t number)
{
    unsigned i = 0;

    while (i < s->count && s->at[i].number != number)
        i++;
    if (i == s->count)
        return -ENOENT;
    if (s->count == 1)
        return -EBUSY;
    s->count--;
    memmove(&s->at[i], &s->at[i + 1], (s->count - i) * sizeof(s->at[0]));
    return 0;
}

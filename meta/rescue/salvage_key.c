/* The key of an encrypted store during a salvage.
 *
 * Happy path: the newest segment says whether the store is encrypted. If it is, the key slots are
 * found beside a segment of the copy of the metadata, which is among the newest ones. Failure: a
 * wrong secret, or no copy on the given stores, ends the salvage with a sentence. */
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <string.h>

struct key_search {
    struct salvage *s;
    bool is_encrypted, has_slots;
    int status; /* 1: the search goes on */
};

/* Try the slots that are kept beside a segment. */
static int slots_try(struct key_search *k, const struct segment_cover *cover)
{
    struct salvage *s = k->s;
    struct key_source none = { .file = NULL };
    struct key_source *source = s->config->key_source != NULL ? s->config->key_source : &none;
    struct key_slots slots;
    int r;

    if (cover->keys_len == s->keys.len && memcmp(cover->keys, s->keys.data, s->keys.len) == 0)
        return 1; /* They were tried already. */
    if (key_slots_parse(cover->keys, cover->keys_len, &slots) < 0)
        return 1;
    k->has_slots = true;
    s->keys.len = 0;
    r = vs_buf_append(&s->keys, cover->keys, cover->keys_len, KEY_SLOTS_TEXT_MAX);
    if (r == 0)
        r = key_source_read(source, false, s->why);
    if (r == 0 && s->key == NULL)
        s->key = crypt_key_new(NULL);
    if (r == 0)
        r = s->key != NULL ? key_source_open(source, &slots, s->key) : -ENOMEM;
    return r == -EACCES ? 1 : r < 0 ? r : 0;
}

/* Look at one copy of a segment. */
static int copy_try(struct key_search *k, const struct vs_buf *payload)
{
    struct segment_cover cover;
    struct segment_note note;

    if (!k->is_encrypted && segment_note_decode(payload->data, payload->len, &note) == 0)
        return 0; /* The store is not encrypted. */
    if (segment_cover_decode(payload->data, payload->len, &cover) < 0)
        return 1;
    k->is_encrypted = true;
    return cover.keys_len > 0 ? slots_try(k, &cover) : 1;
}

static int fallback_try(struct key_search *k)
{
    const struct vs_buf *keys = &k->s->fallback.keys;
    const int r = salvage_fallback_choose(k->s);

    if (r < 0)
        return r;
    if (keys->len == 0)
        return 1;
    return slots_try(k, &(struct segment_cover){ .keys = keys->data, .keys_len = keys->len });
}

int salvage_key_open(struct salvage *s)
{
    struct key_search k = { .s = s, .status = 1 };

    for (size_t i = s->note_count; k.status == 1 && i > 0; i--)
        k.status = copy_try(&k, &s->notes[i - 1].bytes);
    if (k.status == 1 && k.is_encrypted)
        k.status = fallback_try(&k);
    if (k.status <= 0 || !k.is_encrypted)
        return k.status < 0 ? k.status : 0;
    crypt_key_free(s->key);
    s->key = NULL;
    if (k.has_slots)
        return salvage_fail(s, -EACCES,
                            "this key does not unlock the nodes; they were not changed: give the "
                            "right one (--key-file FILE, or the passphrase)%s",
                            s->config->key_source != NULL ? key_source_hint(s->config->key_source)
                                                          : "");
    return salvage_fail(s, -ENOKEY,
                        "the nodes are encrypted, and their keys are in the metadata snapshot, "
                        "which is on none of them; give all available nodes");
}

/* Say whether the user's secret opens the slots in the namespace. Those of another history may have
 * opened the nodes. */
static bool secret_fits(struct salvage *s)
{
    struct meta_req req = { .op = META_GETXATTR,
                            .ino = NS_INO_ROOT,
                            .name = NS_KEYS_XATTR,
                            .name_len = strlen(NS_KEYS_XATTR) };
    struct crypt_key *key = crypt_key_new(NULL);
    struct key_slots slots;
    const bool fits =
        key != NULL && ns_read(s->rebuild.ns, &req) == 0 &&
        ((req.bytes.len == s->keys.len && memcmp(req.bytes.data, s->keys.data, s->keys.len) == 0) ||
         (key_slots_parse(req.bytes.data, req.bytes.len, &slots) == 0 &&
          key_source_open(s->config->key_source, &slots, key) >= 0));

    vs_buf_close(&req.bytes);
    crypt_key_free(key);
    return fits;
}

int salvage_key_keep(struct salvage *s)
{
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = NS_KEYS_XATTR,
                          .name_len = strlen(NS_KEYS_XATTR),
                          .value = s->keys.data,
                          .value_len = s->keys.len };
    const bool has_only_slots = s->result->base == SALVAGE_BASE_SNAPSHOT && s->snapshot_count < 2;

    if (s->key == NULL || s->is_temporary || has_only_slots)
        return 0;
    if (s->result->has_copy && secret_fits(s))
        return 0;
    return salvage_apply(s, &e, NULL);
}

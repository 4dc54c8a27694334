/* key: makes or opens the key of a store. */
#include "fs/mount/start/key.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/crypt/core_dump.h"
#include "common/crypt/key_source.h"
#include "common/os/text_file.h"
#include "meta/client/root_attr.h"
#include "meta/client/trash_read.h"
#include <stdio.h>
#include <sys/xattr.h>
#include <unistd.h>

/* A library may get a key only while it has no content, visible or not. A salvage of an encrypted
 * library ignores unencrypted segments, which a node could have forged. */
static int check_new(struct vsfs *fs, char *why)
{
    struct meta_req stats = { .op = META_STATS };
    struct trash_state trash = { .files = 0 };
    const char *obstacle = NULL;
    int r = meta_call(fs->meta, &stats);

    if (r == 0)
        r = trash_state_read(fs->meta, &trash);
    if (r < 0)
        return vs_explain(r, why, "cannot read the metadata: %s", vs_err_text(r));
    if (stats.stats.files > 0)
        obstacle = "contains files";
    else if (trash.files > 0)
        obstacle = "has files in its trash";
    else if (stats.stats.brake[0] != '\0')
        obstacle = "has a deletion hold, so its nodes may have files that it does not list";
    if (obstacle == NULL)
        return 0;
    return vs_explain(-ENOTEMPTY, why,
                      "this library was created without --encrypt and %s; omit --encrypt, or "
                      "create a second library with another --data and other disks, and copy the "
                      "files into it",
                      obstacle);
}

/* Make a key with one slot. -EEXIST: another mount has just done so. */
static int key_make(struct vsfs *fs, const struct key_source *source, char *why)
{
    const enum key_origin origin = fs->opt.random_key ? KEY_RANDOM : KEY_CHOSEN;
    struct key_slots slots = { .count = 0 };
    struct vs_buf text = { 0 };
    int r;

    fs->key = crypt_key_new(NULL);
    r = fs->key != NULL ? key_slots_add(&slots, &source->secret, origin, fs->key,
                                        (uint64_t)(vs_real_ns(fs->clock) / VS_NS_PER_S))
                        : -ENOMEM;
    if (r == 0)
        r = key_slots_print(&slots, &text);
    if (r == 0)
        r = root_attr_write(fs->meta, fs->clock, NS_KEYS_XATTR, text.data, text.len, XATTR_CREATE);
    vs_buf_close(&text);
    if (r == 0)
        return 0;
    crypt_key_free(fs->key);
    fs->key = NULL;
    return vs_explain(r, why, "cannot create a key for this library: %s%s", vs_err_text(r),
                      r == -EEXIST ? "; another mount created one first, try again" : "");
}

static int key_open(struct vsfs *fs, const struct key_source *source, const struct vs_buf *text,
                    char *why)
{
    struct key_slots slots;
    int r = key_slots_parse(text->data, text->len, &slots);

    if (r == 0)
        fs->key = crypt_key_new(NULL);
    if (r == 0)
        r = fs->key != NULL ? key_source_open(source, &slots, fs->key) : -ENOMEM;
    if (r >= 0)
        return 0;
    crypt_key_free(fs->key);
    fs->key = NULL;
    if (r == -EACCES)
        return vs_explain(r, why,
                          "this key does not unlock the library; nothing was mounted: give the "
                          "right one (--key-file FILE, or the passphrase)%s",
                          key_source_hint(source));
    return vs_explain(r, why, "the keys of the library cannot be used: %s", vs_err_text(r));
}

/* ---- the mark DATA/encrypted, which only helps to ask early ---- */

#define MARK_NAME "encrypted"

bool data_key_is_expected(const char *data_dir)
{
    VS_AUTO_FREE char *path = NULL;

    return asprintf(&path, "%s/" MARK_NAME, data_dir) >= 0 && access(path, F_OK) == 0;
}

static void mark_put(const struct vsfs *fs)
{
    char path[DATA_PATH_BYTES];

    data_path_pinned(fs, MARK_NAME, path);
    if (text_file_save(path, "", 0600) < 0)
        vs_debug("%s cannot be written", path);
}

int data_key_open(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    struct key_source none = { .file = NULL };
    struct key_source *source = fs->opt.key_source != NULL ? fs->opt.key_source : &none;
    struct vs_buf text = { 0 };
    bool has_keys;
    int r;

    if (fs->key != NULL) {
        fs->meta->encrypts = true;
        core_dump_omit_memory();
        return 0;
    }
    r = root_attr_read(fs->meta, NS_KEYS_XATTR, &text);
    has_keys = text.len > 0;
    if (r < 0)
        r = vs_explain(r, why, "cannot read the metadata: %s", vs_err_text(r));
    else if (!has_keys && !fs->opt.encrypt && source->file != NULL)
        r = vs_explain(-EINVAL, why,
                       "this library is not encrypted; omit the key file, or create a new library "
                       "with --encrypt");
    else if (!has_keys && fs->opt.encrypt)
        r = check_new(fs, why);
    if (r == 0 && (has_keys || fs->opt.encrypt))
        r = key_source_read(source, !has_keys, why);
    if (r == 0 && has_keys)
        r = key_open(fs, source, &text, why);
    else if (r == 0 && fs->opt.encrypt)
        r = key_make(fs, source, why);
    fs->meta->encrypts = fs->key != NULL;
    if (fs->key != NULL) /* The caches have the content of files. */
        core_dump_omit_memory();
    if (fs->key != NULL && !data_path_exists(fs, MARK_NAME))
        mark_put(fs);
    key_source_wipe(source);
    vs_buf_close(&text);
    return r;
}

const char *data_key_file(const struct vsfs *fs)
{
    const char *file = fs->opt.key_source != NULL ? fs->opt.key_source->file : NULL;

    /* Standard input and pipes cannot be read again. */
    if (file == NULL || file[0] != '/' || strncmp(file, "/dev/fd/", strlen("/dev/fd/")) == 0)
        return NULL;
    return file;
}

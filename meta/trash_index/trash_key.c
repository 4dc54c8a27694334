/* trash_key: see the header. The hashes are stored, so they must never change. */
#include "meta/trash_index/trash_key.h"

#include "common/base/assert.h"
#include "common/base/crc.h"

#include <string.h>
#include <sys/stat.h>

/* ---- paths ---- */

struct trash_path trash_path_of(const char *path, size_t len)
{
    struct trash_path hashed = {};

    for (size_t at = 0, depth = 0; at < len && depth < TRASH_PATH_DEPTH_MAX; depth++) {
        const char *slash = memchr(path + at, '/', len - at);
        const size_t end = slash != NULL ? (size_t)(slash - path) : len;

        hashed.parts[depth] = (uint16_t)(1 + vs_crc32c(0, path + at, end - at) % UINT16_MAX);
        at = end + 1;
    }
    return hashed;
}

unsigned trash_path_depth(const struct trash_path *path)
{
    unsigned depth = 0;

    while (depth < TRASH_PATH_DEPTH_MAX && path->parts[depth] != 0)
        depth++;
    return depth;
}

bool trash_path_may_be_within(const struct trash_path *path, const struct trash_path *folder)
{
    return memcmp(path->parts, folder->parts, trash_path_depth(folder) * sizeof(uint16_t)) == 0;
}

struct trash_path trash_path_shorten(const struct trash_path *path, unsigned depth)
{
    struct trash_path shorter = *path;

    for (; depth < TRASH_PATH_DEPTH_MAX; depth++)
        shorter.parts[depth] = 0;
    return shorter;
}

struct trash_path trash_path_move(const struct trash_path *path, const struct trash_path *from,
                                  const struct trash_path *to)
{
    struct trash_path moved = *to;
    unsigned source = trash_path_depth(from), target = trash_path_depth(to);

    if (target == 0) /* It is unknown. */
        return moved;
    while (source < TRASH_PATH_DEPTH_MAX && target < TRASH_PATH_DEPTH_MAX)
        moved.parts[target++] = path->parts[source++];
    return moved;
}

/* ---- keys ---- */

static struct trash_key key_of_kind(enum trash_key_kind kind)
{
    return (struct trash_key){ .len = 1, .b = { (uint8_t)kind } };
}

/* Append a number, big-endian. */
static struct trash_key key_add(struct trash_key key, uint64_t number, size_t bytes)
{
    VS_ASSERT(key.len + bytes <= sizeof(key.b));
    while (bytes-- > 0)
        key.b[key.len++] = (uint8_t)(number >> 8 * bytes);
    return key;
}

struct trash_key trash_key_inode(uint64_t ino)
{
    return key_add(key_of_kind(TRASH_BY_INODE), ino, sizeof(ino));
}

struct trash_key trash_key_dir(uint64_t dir)
{
    return key_add(key_of_kind(TRASH_BY_DIR), dir, sizeof(dir));
}

struct trash_key trash_key_name(uint64_t dir, const char *name, size_t len)
{
    const struct trash_key key = key_add(key_of_kind(TRASH_BY_NAME), dir, sizeof(dir));

    return key_add(key, vs_crc32c(0, name, len), sizeof(uint32_t));
}

struct trash_key trash_key_folder(enum trash_key_kind kind, const struct trash_path *folder)
{
    struct trash_key key = key_of_kind(kind);

    for (unsigned n = 0, depth = trash_path_depth(folder); n < depth; n++)
        key = key_add(key, folder->parts[n], sizeof(uint16_t));
    return key;
}

struct trash_key trash_key_path(enum trash_key_kind kind, const struct trash_path *path)
{
    return key_add(trash_key_folder(kind, path), 0, sizeof(uint16_t));
}

struct trash_key trash_key_held(void)
{
    return key_of_kind(TRASH_BY_HOLD);
}

struct trash_key trash_key_from(struct trash_key prefix, uint64_t seq)
{
    const uint8_t kind = prefix.b[0];
    const bool has_path = kind == TRASH_BY_GAIN || kind == TRASH_BY_LOSS || kind == TRASH_BY_MOVE;

    /* A prefix may come from a request, so it may be too long. */
    if (has_path || prefix.len + sizeof(seq) > sizeof(prefix.b))
        return prefix;
    return key_add(prefix, seq, sizeof(seq));
}

static struct trash_key key_of_place(enum trash_key_kind kind, const struct trash_place *at)
{
    const struct trash_path path = trash_path_of(at->path, at->path_len);

    return trash_key_path(kind, &path);
}

/* Add the prefixes for a name that comes or goes. */
static size_t add_name(struct trash_key *to, enum trash_key_kind kind, const struct trash_place *at)
{
    to[0] = trash_key_dir(at->dir);
    to[1] = trash_key_name(at->dir, at->name, at->name_len);
    to[2] = key_of_place(kind, at);
    return 3;
}

size_t trash_keys_of(const struct trash_record *t, struct trash_key ret[TRASH_KEYS_MAX])
{
    const bool is_dir = S_ISDIR(t->mode);
    size_t count = 0;

    ret[count++] = trash_key_inode(t->ino);
    if (t->kind == TRASH_ADDED) {
        count += add_name(ret + count, TRASH_BY_GAIN, &t->place);
    } else if (t->kind == TRASH_REMOVED) {
        count += add_name(ret + count, TRASH_BY_LOSS, &t->place);
    } else if (t->kind == TRASH_RENAMED) {
        count += add_name(ret + count, is_dir ? TRASH_BY_MOVE : TRASH_BY_LOSS, &t->place);
        count += add_name(ret + count, is_dir ? TRASH_BY_MOVE : TRASH_BY_GAIN, &t->new_place);
    } else if (t->kind == TRASH_REWRITTEN && t->place.path_len > 0) {
        ret[count++] = key_of_place(TRASH_BY_LOSS, &t->place);
    }
    if (trash_retention_item(t).hold != RETENTION_HOLD_NONE)
        ret[count++] = trash_key_held();
    VS_ASSERT(count <= TRASH_KEYS_MAX);
    for (size_t n = 0; n < count; n++)
        ret[n] = key_add(ret[n], t->seq, sizeof(t->seq));
    return count;
}

struct trash_key trash_key_mark(struct ns_time time, uint64_t seq)
{
    struct trash_key key = key_add(key_of_kind(TRASH_BY_TIME), ~(uint64_t)time.s, sizeof(time.s));

    key = key_add(key, ~time.ns, sizeof(time.ns));
    return key_add(key, ~seq, sizeof(seq));
}

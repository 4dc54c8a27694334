/* Makes a store directory, and finds out which store a directory holds.
 *
 * Happy path: sb_store_format() writes store.id last, and an open reads it first.
 * Failure modes: a directory with other files is not formatted; a store is still identified if one
 * copy of store.id is damaged, or if the file is lost but superblock files exist. An empty
 * directory is -ENOENT and never becomes a new store by itself. */
#include "node/disk/ident.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/file.h"
#include "node/disk/format_state.h"
#include "node/disk/impl.h"
#include "node/disk/store.h"

#include <string.h>

int sb_ident_write(struct vs_io *io, const struct sb_ident *id)
{
    uint8_t block[SB_BLOCK_BYTES];

    sb_ident_encode(id, block);
    return sb_replace_file(io, SB_IDENT_NAME, SB_IDENT_TMP_NAME, block, 2);
}

/* ---- making a store directory ---- */

static int refuse_other(void *arg, const char *name, uint64_t file_bytes)
{
    (void)arg;
    (void)file_bytes;
    return strcmp(name, SB_IDENT_TMP_NAME) == 0 ? 0 : -ENOTEMPTY;
}

/* Check, on a temporary file, that the file system can punch holes, which deletes need. */
static int try_punch(struct vs_io *io)
{
    struct vs_file *f;
    int r, removed;

    r = vs_io_unlink(io, SB_IDENT_TMP_NAME);
    if (r < 0 && r != -ENOENT)
        return r;
    r = vs_io_open(io, SB_IDENT_TMP_NAME, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return r;
    r = vs_file_allocate(f, 0, UINT64_C(4) * SB_BLOCK_BYTES);
    if (r == 0)
        r = vs_file_punch(f, SB_BLOCK_BYTES, SB_BLOCK_BYTES);
    vs_file_close(f);
    removed = vs_io_unlink(io, SB_IDENT_TMP_NAME);
    return r < 0 ? r : removed;
}

int sb_store_format(struct vs_io *io, const struct vs_id *cluster, const struct vs_id *node)
{
    struct sb_ident id = { .cluster = *cluster, .node = *node, .version = SB_IDENT_FIRST };
    int r;

    id.created_ns = (uint64_t)vs_real_ns(&vs_clock_system);
    r = vs_io_list(io, refuse_other, NULL);
    if (r == 0)
        r = try_punch(io);
    if (r == 0)
        r = sb_ident_write(io, &id);
    return r;
}

/* ---- finding out which store a directory holds ---- */

/* Read both copies from an open file. Returns the number of valid ones, or -VS_ENEWER. */
static int read_copies(struct vs_file *f, struct sb_ident *ret)
{
    /* aligned, because the file may be open with VS_IO_DIRECT */
    alignas(SB_BLOCK_BYTES) uint8_t block[SB_BLOCK_BYTES];
    int good = 0;

    for (unsigned copy = 0; copy < 2; copy++) {
        struct sb_ident id;
        int r;

        r = vs_file_pread_full(f, block, sizeof(block), (uint64_t)copy * SB_BLOCK_BYTES);
        if (r == 0)
            r = sb_ident_decode(block, &id);
        if (r == -VS_ENEWER)
            return r;
        if (r < 0)
            continue;
        *ret = id;
        good++;
    }
    return good;
}

/* Read store.id. Returns the number of valid copies, -VS_ENEWER, or -ENOENT. */
static int read_ident(struct vs_io *io, struct sb_ident *ret)
{
    struct vs_file *f;
    int r;

    r = vs_io_open(io, SB_IDENT_NAME, VS_IO_READ, &f);
    if (r < 0)
        return r;
    r = read_copies(f, ret);
    vs_file_close(f);
    return r;
}

struct ident_scan {
    struct vs_io *io;
    struct sb_ident id;
    unsigned files; /* number of files that have the name of a superblock file */
    bool found;
};

static int scan_file(void *arg, const char *name, uint64_t file_bytes)
{
    struct ident_scan *scan = arg;
    struct sb_super super;
    struct vs_file *f;
    unsigned bad;
    uint64_t sb = sb_name_parse(name);
    int r;

    if (sb == 0 || file_bytes == 0)
        return 0;
    scan->files++;
    r = vs_io_open(scan->io, name, VS_IO_READ, &f);
    if (r < 0)
        return 0; /* Another superblock file may have a valid header. */
    r = sb_file_read_super(f, sb, &super, &bad);
    vs_file_close(f);
    if (r == -VS_ENEWER)
        return r;
    if (r < 0)
        return 0;
    /* Only the records could tell whether one has a CRC-64. */
    scan->id = (struct sb_ident){ super.cluster, super.node, super.created_ns, SB_IDENT_CRC64 };
    scan->found = true;
    return 1;
}

static int refuse_used(void *arg, const char *name, uint64_t file_bytes)
{
    return strcmp(name, SB_IDENT_NAME) == 0 ? 0 : refuse_other(arg, name, file_bytes);
}

int sb_store_unformat(struct vs_io *io, const struct vs_id *cluster)
{
    static const char *const names[] = { SB_IDENT_NAME, SB_IDENT_TMP_NAME };
    struct sb_ident id;
    int r, good;

    r = vs_io_list(io, refuse_used, NULL);
    if (r < 0)
        return r;
    good = read_ident(io, &id);
    if (good == 0 || (good < 0 && good != -ENOENT))
        return good < 0 ? good : -VS_ECORRUPT;
    if (good > 0 && vs_id_cmp(&id.cluster, cluster) != 0)
        return -ESTALE;
    for (unsigned i = 0; i < 2; i++) {
        r = vs_io_unlink(io, names[i]);
        if (r < 0 && r != -ENOENT)
            return r;
    }
    return vs_io_sync_dir(io);
}

int sb_ident_find(struct vs_io *io, struct sb_ident *ret, bool *ret_damaged)
{
    struct ident_scan scan = { .io = io };
    int good, r;

    good = read_ident(io, ret);
    if (good > 0) {
        *ret_damaged = good < 2;
        return 0;
    }
    if (good == -VS_ENEWER)
        return good;
    r = vs_io_list(io, scan_file, &scan);
    if (r < 0)
        return r;
    if (scan.found) {
        *ret = scan.id;
        *ret_damaged = true;
        return 0;
    }
    if (good < 0 && good != -ENOENT)
        return good;
    return good == 0 || scan.files > 0 ? -VS_ECORRUPT : -ENOENT;
}

int sb_store_identify(struct vs_io *io, struct vs_id *ret_cluster, struct vs_id *ret_node)
{
    struct sb_ident id;
    bool damaged;
    int r;

    r = sb_ident_find(io, &id, &damaged);
    if (r < 0)
        return r;
    *ret_cluster = id.cluster;
    *ret_node = id.node;
    return 0;
}

/* ---- checking the identity file of a running store ---- */

int sb_ident_repair(struct vs_io *io, const struct sb_ident *id, unsigned *bad)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct iovec iov[2] = { { block, sizeof(block) }, { block, sizeof(block) } };
    struct sb_ident found = *id;
    struct vs_file *f;
    int good, r;

    r = sb_open_direct(io, SB_IDENT_NAME, &f);
    if (r < 0)
        /* sb_store_check_directory() notices a file that is missing. */
        return r == -ENOMEM ? r : 0;
    good = read_copies(f, &found);
    vs_file_close(f);
    if (good < 0 || good == 2)
        return 0;
    *bad += 2 - (unsigned)good;
    if (good == 0 && found.version < SB_IDENT_CRC64)
        found.version = SB_IDENT_CRC64;
    r = vs_io_open(io, SB_IDENT_NAME, VS_IO_WRITE, &f);
    if (r < 0)
        return r == -ENOMEM ? r : 0;
    sb_ident_encode(&found, block);
    /* The file is overwritten and not replaced, because the running store watches this inode. */
    r = vs_file_pwritev(f, iov, 2, 0);
    if (r == 0)
        r = vs_file_fdatasync(f);
    vs_file_close(f);
    return r;
}

/* ---- the version ---- */

static int write_version(struct vs_io *io, enum sb_ident_version version)
{
    uint8_t block[SB_BLOCK_BYTES];
    const struct iovec iov = { block, sizeof(block) };
    struct sb_ident id;
    struct vs_file *f;
    bool is_marked;
    int r = read_ident(io, &id);

    if (r < 2) /* The only valid copy must not be at risk. Scrub repairs the other. */
        return r < 0 ? r : -VS_ECORRUPT;
    is_marked = id.version >= version; /* by the second copy, which is written last */
    id.version = version;
    sb_ident_encode(&id, block);
    r = vs_io_open(io, SB_IDENT_NAME, VS_IO_WRITE, &f);
    if (r < 0)
        return r;
    /* An earlier process may have exited before its sync. */
    r = is_marked ? vs_file_fdatasync(f) : 0;
    /* One copy at a time, so that a power cut leaves a valid one. */
    for (unsigned copy = 0; !is_marked && r == 0 && copy < 2; copy++) {
        r = vs_file_pwritev(f, &iov, 1, (uint64_t)copy * SB_BLOCK_BYTES);
        if (r == 0)
            r = vs_file_fdatasync(f);
    }
    vs_file_close(f);
    return r;
}

int sb_ident_raise(struct sb_store *s, enum sb_ident_version version)
{
    int r;

    sb_stall_note_ident_io(s, true);
    r = write_version(s->io, version);
    sb_stall_note_ident_io(s, false);
    if (r == 0 && s->ident_version < version)
        s->ident_version = version;
    return r;
}

int sb_ident_raise_version(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);

    if (s->ident_version >= SB_IDENT_RAISED) /* A disk in standby stays asleep. */
        return 0;
    VS_LOCK_SCOPE(&s->append_lock);
    if (sb_store_is_down(s))
        return -VS_EDOWN;
    return s->is_immutable ? -EROFS : sb_ident_raise(s, SB_IDENT_RAISED);
}

/* ---- the mark of a removed node ---- */

int sb_ident_is_removed(struct vs_io *io)
{
    struct vs_file *f = NULL;
    const int r = vs_io_open(io, SB_REMOVED_NAME, VS_IO_READ, &f);

    vs_file_close(f);
    if (r == -ENOMEM) /* No other error may keep the fragments from being read. */
        return r;
    return r == 0 || r == -EACCES;
}

int sb_ident_read_removed(struct sb_store *s)
{
    const int r = sb_ident_is_removed(s->io);

    s->is_removed = r > 0;
    return r < 0 ? r : 0;
}

static int create_mark(struct sb_store *s)
{
    struct vs_file *f = NULL;
    struct vs_id cluster, node;
    int r = sb_store_identify(s->io, &cluster, &node);

    if (r < 0)
        return r;
    /* The directory may have been emptied, and given to the node that replaces this one. */
    if (vs_id_cmp(&node, &s->config.node) != 0)
        return -ESTALE;
    r = vs_io_open(s->io, SB_REMOVED_NAME, VS_IO_WRITE | VS_IO_CREATE, &f);
    vs_file_close(f);
    return r == -EEXIST ? 0 : r;
}

static int delete_mark(struct sb_store *s)
{
    const int r = vs_io_unlink(s->io, SB_REMOVED_NAME);

    return r == -ENOENT ? 0 : r;
}

int sb_ident_set_removed(struct chunk_store *base, bool is_removed)
{
    struct sb_store *s = sb_store_of(base);
    int r;

    if (s->is_removed == is_removed)
        return 0;
    if (sb_store_is_down(s))
        return -VS_EDOWN;
    r = is_removed ? create_mark(s) : delete_mark(s);
    if (r == 0)
        r = vs_io_sync_dir(s->io);
    if (r == 0)
        s->is_removed = is_removed;
    return r;
}

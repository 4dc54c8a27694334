/* tail_owner: finds out which mount keeps the tail, and stores its progress. */
#include "fs/mount/metadata_log/tail_owner.h"
#include "common/base/err.h"
#include "meta/model/tail_record.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* attribute of the inode NS_INO_COPY, which has session and slot as text */
#define TAIL_XATTR      "user.vstack.tail"
#define SLOT_TEXT_BYTES 48

/* ---- which mount keeps the tail ---- */

/* Find the newest session of a tail, and its mount; 0 when there is none. */
static int newest_find(struct vsfs *fs, uint64_t *ret_session, uint64_t *ret_owner)
{
    struct vsfs_pairs p = { .fs = fs, .scan = META_SCAN_SESSION_MOUNTS };
    int r;

    *ret_session = *ret_owner = 0;
    while ((r = vsfs_next_pair(&p)) == 1)
        if ((p.second & NS_MOUNT_TAIL) != 0) {
            /* The list ascends, so the last one is the newest. */
            *ret_session = p.first;
            *ret_owner = p.second;
        }
    return r;
}

int tail_owner_is_us(struct vsfs *fs, uint64_t owner, uint64_t session, bool *ret_replaced)
{
    uint64_t newest, whose, keepalives;
    int r;

    *ret_replaced = false;
    if (fs->mount == 0)
        return 1;
    r = newest_find(fs, &newest, &whose);
    if (r < 0)
        return r;
    *ret_replaced = session != 0 && newest != session;
    if (newest == 0 || whose == owner || newest == session)
        return 1;
    r = vsfs_find_pair(fs, META_SCAN_MOUNTS, whose & ~NS_MOUNT_TAIL, &keepalives);
    return r < 0 ? r : !r; /* The list does not have mounts without a valid lease. */
}

int tail_owner_session_before(struct vsfs *fs, uint64_t session, uint64_t *ret)
{
    struct vsfs_pairs p = { .fs = fs, .scan = META_SCAN_SESSION_MOUNTS };
    int r;

    *ret = 0;
    while ((r = vsfs_next_pair(&p)) == 1)
        if ((p.second & NS_MOUNT_TAIL) != 0 && p.first < session)
            *ret = p.first;
    return r;
}

void tail_owner_abort_older(struct vsfs *fs, uint64_t session)
{
    struct vsfs_pairs p = { .fs = fs, .scan = META_SCAN_SESSION_MOUNTS };
    int r;

    while ((r = vsfs_next_pair(&p)) == 1) {
        struct ns_entry e = { .kind = NS_E_SESSION_ABORT, .session = p.first };

        if ((p.second & NS_MOUNT_TAIL) != 0 && p.first < session)
            vsfs_change(fs, &e, NULL);
    }
    if (r == 0 && fs->collect != NULL) /* After an error the next copy tries again. */
        collect_wake(fs->collect);
}

/* ---- the progress of the tail ---- */

void tail_owner_store_progress(struct vsfs *fs, uint64_t session, uint64_t slot)
{
    char text[SLOT_TEXT_BYTES];
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = NS_INO_COPY,
                          .name = TAIL_XATTR,
                          .name_len = strlen(TAIL_XATTR),
                          .value = text };

    e.value_len = (size_t)snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64, session, slot);
    vsfs_change(fs, &e, NULL);
}

int tail_owner_parse_progress(const void *text, size_t len, uint64_t session, uint64_t *ret_slot)
{
    char copy[SLOT_TEXT_BYTES] = "";
    uint64_t of = 0, slot = 0;
    int end = -1;

    if (len == 0 || len >= sizeof(copy))
        return -ENODATA;
    memcpy(copy, text, len);
    if (sscanf(copy, "%" SCNu64 " %" SCNu64 "%n", &of, &slot, &end) != 2 || (size_t)end != len ||
        of != session)
        return -ENODATA;
    *ret_slot = slot;
    return 0;
}

int tail_owner_load_progress(struct vsfs *fs, uint64_t *ret_slot)
{
    struct meta_req r = {
        .op = META_GETXATTR, .ino = NS_INO_COPY, .name = TAIL_XATTR, .name_len = strlen(TAIL_XATTR)
    };
    uint64_t newest, owner;
    int err = newest_find(fs, &newest, &owner);

    if (err == 0)
        err = meta_call(fs->meta, &r);
    if (err == 0)
        err = tail_owner_parse_progress(r.bytes.data, r.bytes.len, newest, ret_slot);
    vs_buf_close(&r.bytes);
    return err;
}

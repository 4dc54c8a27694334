/* admission: computes the free space in two steps of rising cost, and renews the credit. */
#include "fs/mount/write/admission.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/write/statfs.h"
#include "ingest/put/backlog.h"
#include "meta/client/trash_read.h"
#include "meta/inventory/store_domains.h"
#include <errno.h>
#include <stdatomic.h>
#include <unistd.h>

#define CREDIT_BYTES_MAX (INT64_C(256) << 20)
#define CREDIT_NS        VS_NS_PER_S
/* With so much to spare, the last reports of the nodes are recent enough. */
#define PLENTY_BYTES     (INT64_C(8) << 30)
/* for manifests, the log of the metadata, and writes that are admitted but not counted yet */
#define MARGIN_BYTES     (INT64_C(3) << 20)
#define REFRESH_NS       (500 * VS_NS_PER_MS)
#define POLL_US          50000
#define SETTLE_NS_MAX    (10 * VS_NS_PER_S)
#define ROOM_UNKNOWN     INT64_MAX

/* Return the space that the accepted bytes will need. Staged ones may become small chunks, whose
 * fragments are padded. */
static int64_t promised_bytes(struct vsfs *fs)
{
    const struct upload_backlog backlog = upload_env_backlog(fs->uploads);
    const uint64_t staged = __atomic_load_n(&fs->staging_used, __ATOMIC_RELAXED);

    return (int64_t)(backlog.uncut_bytes + backlog.in_flight_bytes + staged + staged / 8) +
           MARGIN_BYTES;
}

struct room {
    int64_t bytes;    /* may be negative; or ROOM_UNKNOWN */
    bool is_changing; /* whether it may grow soon, without anybody's help */
};

/* Return the room by the last reports of the nodes. `is_new`: for bytes beyond the promised ones.
 */
static int64_t node_room(struct vsfs *fs, bool is_new)
{
    /* In this order, a chunk that is placed meanwhile counts twice instead of not at all. */
    const int64_t promised = is_new ? promised_bytes(fs) : 0;

    return (int64_t)statfs_free_bytes(&fs->stores) - promised;
}

/* Ask the nodes. The metadata is asked only if they lack the space for `wanted` bytes. */
static struct room room_look(struct vsfs *fs, int64_t wanted, bool is_new)
{
    const bool has_chunks_in_flight = upload_env_backlog(fs->uploads).in_flight_bytes > 0;
    const int64_t promised = is_new ? promised_bytes(fs) : 0;
    struct meta_req req = { .op = META_STATS };
    struct store_domains domains;
    struct trash_state trash;
    struct room room;

    store_set_refresh(&fs->stores, REFRESH_NS);
    room = (struct room){ .bytes = (int64_t)statfs_free_bytes(&fs->stores) - promised };
    if (room.bytes >= wanted)
        return room;
    domains = store_domains(&fs->stores);
    if (store_domains_form(&domains).kind == VS_RED_NONE || meta_call(fs->meta, &req) < 0 ||
        trash_state_read(fs->meta, &trash) < 0)
        return (struct room){ .bytes = ROOM_UNKNOWN };
    room.bytes = (int64_t)statfs_new_file_bytes(fs) - promised;
    room.is_changing = has_chunks_in_flight;
    if (req.stats.brake[0] == '\0') { /* Otherwise garbage collection is stopped. */
        room.bytes += (int64_t)trash_yielding_bytes(&trash.classes);
        room.is_changing = room.is_changing || req.stats.released_waiting > 0;
    }
    return room;
}

/* Return the room, which is less than `wanted` only after chunks in flight, which count twice, and
 * the space of deleted files have arrived. */
static int64_t room_await(struct vsfs *fs, int64_t wanted, bool is_new)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + SETTLE_NS_MAX;
    const int64_t by_last_reports = node_room(fs, is_new);
    bool keeper_works = true;
    uint64_t ticket = 0;

    if (by_last_reports - PLENTY_BYTES >= wanted)
        return by_last_reports;
    for (;;) {
        const struct room room = room_look(fs, wanted, is_new);

        if (room.bytes < wanted)
            fs->credit_bytes = 0; /* The space may have been taken by others. */
        if (room.bytes >= wanted || (!room.is_changing && !keeper_works) ||
            vs_now_ns(&vs_clock_system) > until_ns)
            return room.bytes;
        keeper_works = keeper_works && trash_keeper_awaits_space(fs, true, &ticket);
        if (room.is_changing || keeper_works)
            usleep(POLL_US);
    }
}

/* `room` is what remains after the bytes of the caller. */
static void credit_renew(struct vsfs *fs, int64_t room)
{
    fs->credit_bytes = room / 2 < CREDIT_BYTES_MAX ? room / 2 : CREDIT_BYTES_MAX;
    fs->credit_until_ns = vs_now_ns(&vs_clock_system) + CREDIT_NS;
}

bool admission_take(struct vsfs *fs, uint64_t bytes)
{
    int64_t room;

    if (vs_now_ns(&vs_clock_system) < fs->credit_until_ns &&
        atomic_fetch_sub(&fs->credit_bytes, (int64_t)bytes) >= (int64_t)bytes)
        return true;
    room = node_room(fs, true) - (int64_t)bytes;
    if (room < PLENTY_BYTES)
        return false;
    credit_renew(fs, room);
    return true;
}

int admission_take_wait(struct vsfs *fs, uint64_t bytes)
{
    int64_t room;

    if (admission_take(fs, bytes))
        return 0;
    room = room_await(fs, (int64_t)bytes, true);
    if (room < (int64_t)bytes)
        return -ENOSPC;
    credit_renew(fs, room - (int64_t)bytes);
    return 0;
}

bool admission_has_room(struct vsfs *fs, uint64_t bytes)
{
    return bytes == 0 || room_await(fs, (int64_t)bytes, true) >= (int64_t)bytes;
}

bool admission_can_store(struct vsfs *fs, uint64_t bytes)
{
    return bytes == 0 || room_await(fs, (int64_t)bytes, false) >= (int64_t)bytes;
}

/* schema: the keys of the key-value store namespace/. They are ordered as bytes, and their numbers
 * are big-endian. meta/model/record.h has the values; docs/FORMAT.md, "Metadata: namespace/", has
 * all bytes.
 *
 *   A                        state: cluster, applied slot, counters, statistics
 *   B                        slot of the snapshot that this store began with (meta/names/store.h)
 *   D dir name               name in a directory -> inode, cookie
 *   E dir cookie             listing order -> inode, type, name
 *   G                        metadata replicas: the newest configuration, even if it is not open
 * yet K                        the sentence why garbage collection is stopped; missing while it is
 * not I ino                    inode: attributes J ino                    file in the inbox -> the
 * mount that is to publish it C ino                    content: inline bytes, symlink target or
 * manifest head L mount                  live mount -> its keep-alives, replaced content that it
 * may still read M ino                    media description U ino mount              orphan that
 * this mount may have open X ino name               extended attribute H ino                    how
 * often the file was watched O ino                    orphan: unlinked inode that a FORGET has not
 * deleted yet W ino                    inode whose media description must still be made P last
 * reserved inode numbers: first .. last S session                open upload session (a closed one
 * has no record) Q session first          ids reserved for it: sequence numbers first .. first +
 * count - 1 N node                   storage node T client                 last request of a
 * client, and its answer Z id                     released id whose register alone is deleted ->
 * slot of the entry, inode Y id                     released segment that is deleted with all
 * chunks that it names V type pid inc last      released ids of an aborted session: sequence
 * numbers first .. last
 *
 * The garbage collector must handle the last three tables differently, or it deletes chunks that
 * are still in use:
 * - META_SCAN_RELEASED (Z and V, merged, ascending): each id is deleted *alone*. The chunks of a
 * segment among them must NOT be deleted: a SWAP that rewrites one chunk releases the old segment
 * and that chunk, but the new segment names the other 255 chunks, too. The ids of V may never have
 * been used. Their registers get a TOMB even if they do not exist, because a write of the aborted
 * session may still arrive. Each sequence number is listed as a chunk and as a segment, because the
 * session does not know which one it is.
 *   Content that a live mount may still be reading is not listed (meta/names/hold.h).
 * - META_SCAN_RELEASED_WHOLE (Y): segments of an inode that a FORGET deleted. Read the segment's
 * register, write a TOMB for every chunk that it names and delete the chunk, then write a TOMB for
 * the segment. In this order, a segment that has a TOMB or no register needs no more work. A
 * COLLECTED entry may have ids of both lists; unknown ids are ignored. If its ids ascend, the
 * ranges of V are updated in one pass. Pure. */
#ifndef VS_META_MODEL_SCHEMA_H
#define VS_META_MODEL_SCHEMA_H

#include "common/base/id.h"

#include <stddef.h>
#include <stdint.h>

enum ns_table {
    NS_T_STATE = 'A',
    NS_T_BASE = 'B',
    NS_T_CONTENT = 'C',
    NS_T_NAME = 'D',
    NS_T_COOKIE = 'E',
    NS_T_MEMBERS = 'G',
    NS_T_INODE = 'I',
    NS_T_WRITER = 'J',
    NS_T_BRAKE = 'K',
    NS_T_MOUNT = 'L',
    NS_T_MEDIA = 'M',
    NS_T_NODE = 'N',
    NS_T_ORPHAN = 'O',
    NS_T_NUMBERS = 'P',
    NS_T_SESSION_IDS = 'Q',
    NS_T_SESSION = 'S',
    NS_T_RETRY = 'T',
    NS_T_HOLDER = 'U',
    NS_T_ABORTED_IDS = 'V',
    NS_T_MEDIA_DUE = 'W',
    NS_T_VIEWS = 'H',
    NS_T_XATTR = 'X',
    NS_T_RELEASED_WHOLE = 'Y',
    NS_T_RELEASED = 'Z',
    /* the trash; meta/model/trash.h describes these tables */
    NS_T_TRASH = 'a',
    NS_T_TRASH_LOG = 'b',
    NS_T_TRASH_INODE = 'c',
    NS_T_TRASH_VERSION = 'd',
    NS_T_TRASH_RETIRED = 'e',
    NS_T_TRASH_PENDING = 'f',
    /* meta/model/trash_subtree.h describes these */
    NS_T_TRASH_LIBRARY = 'g',
    NS_T_TRASH_SUBTREE = 'h',
    NS_T_TRASH_ORIGIN = 'i',
    NS_T_TRASH_VACATED = 'j',
    NS_T_TRASH_SUCCESSOR = 'k',
    NS_T_TRASH_REOPENED = 'l',
    /* meta/model/trash_guard.h describes these */
    NS_T_TRASH_PROTECTED = 'm',
    NS_T_TRASH_ARCHIVE = 'n',
    NS_T_TRASH_RETAINED = 'o',
    NS_T_TRASH_CLOCK = 'p',
    /* 'q' is not free: stored namespaces may have that key, which nothing reads */
    /* meta/model/trash_age.h describes these */
    NS_T_TRASH_AGE = 'r',
    NS_T_TRASH_WITNESS = 's',
    /* the lineage; meta/history/lineage.h describes it */
    NS_T_RUN = 't',   /* id -> struct ns_run */
    NS_T_OWNER = 'u', /* lineage_owner() -> the sequence number after its last id */
    /* file locks; meta/names/locks.h describes them */
    NS_T_LOCKS = 'v',       /* ino -> its locks (meta/names/file_lock.h) */
    NS_T_LOCK_LOST = 'w',   /* mount, ino -> empty: the mount has lost an exclusive lock there */
    NS_T_TRASH_QUEUE = 'x', /* see meta/model/trash_standing.h */
    NS_T_TRASH_INDEX = 'y', /* see meta/trash_index/trash_key.h */
};

#define NS_KEY_BYTES_MAX (1 + 8 + 255)

struct ns_key {
    size_t len;
    uint8_t b[NS_KEY_BYTES_MAX];
};

struct ns_key ns_key(enum ns_table table);
/* Return the key with a number after it. Most tables have one number, COOKIE and SESSION_IDS have
 * two. */
struct ns_key ns_key_add_u64(struct ns_key key, uint64_t n);
struct ns_key ns_key_u64(enum ns_table table, uint64_t n);
struct ns_key ns_key_u64x2(enum ns_table table, uint64_t n, uint64_t m);
/* Make a key of the tables NAME and XATTR. `len` is at most 255. */
struct ns_key ns_key_named(enum ns_table table, uint64_t n, const char *name, size_t len);
/* Make a key of the tables RELEASED and RELEASED_WHOLE. */
struct ns_key ns_key_id(enum ns_table table, const struct vs_id *id);
/* Make a key of the table TRASH_RETIRED. */
struct ns_key ns_key_retired(uint64_t ino, const struct vs_id *id);
/* Make a key of the table ABORTED_IDS without its last number. */
struct ns_key ns_key_aborted(uint8_t type, uint16_t pid, uint32_t inc);

/* Return the first key after all keys that begin with `prefix`, which is the end of a scan. */
struct ns_key ns_key_end(const struct ns_key *prefix);
/* Return the first key after `key`, which is where the next page of a scan begins. */
struct ns_key ns_key_after(const struct ns_key *key);

/* Return the number that stands `at` bytes after the letter of the table. The caller has checked
 * the length of the key. */
uint64_t ns_key_get_u64(const uint8_t *key, size_t at);

#endif

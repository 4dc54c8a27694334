/* salvage: a metadata directory made from the records of the stores alone, when the metadata is
 * lost. No byte of a store is changed or copied; the stores are used as they are afterwards.
 *
 * The stores have a copy of the metadata (fs/mount/metadata_log/meta_copy.h), and the later entries
 * of the journal up to a moment ago (fs/mount/metadata_log/meta_tail.h), which are the whole
 * namespace. In addition, each commit of a file with chunks has stored its list of chunks
 * (ingest/put/segment_copy.h), so that every committed file is found, even if it is newer than
 * those entries.
 *
 * After a restore, a rollback or an earlier salvage the stores have several such histories, which
 * are merged (salvage_history.c).
 *
 * Happy path: all stores are listed by their indexes, and the lists of chunks tell what each
 * fragment is (salvage_infer.c); a full salvage reads every header instead. The namespace is read
 * from the copy, the later entries are applied, and files that were committed after them are added.
 * The register of each chunk is made from the records of its fragments. Failure: if a record of the
 * journal is missing, this is reported, and no later entry is applied. A file with too few
 * fragments is reported by its path, and its other chunks can be read. Without any copy, files get
 * the name that they had when they were written, in the directory `salvaged` if theirs is unknown.
 * No single file or record ends a salvage. The payloads of files are not read, so damage in them is
 * left to `fsck --verify`.
 *
 * The call blocks, and no other process may use the stores. Threads: one at a time. */
#ifndef VS_META_RESCUE_SALVAGE_H
#define VS_META_RESCUE_SALVAGE_H

#include "common/base/err.h"
#include "common/crypt/key_source.h"
#include "node/store/store_set.h"

enum salvage_word {
    SALVAGE_INFO,    /* progress */
    SALVAGE_CHANGED, /* A file is complete, but may have an earlier name or be an older version. */
    SALVAGE_LOST,    /* A file, a part of one, or a change could not be recovered. */
};
/* Takes a sentence for users. */
typedef void salvage_say_fn(void *arg, enum salvage_word word, const char *text);

struct salvage_progress {
    const char *phase;    /* for users, such as "scanning the nodes"; a string constant */
    uint64_t done, total; /* in a unit that depends on the phase; `total` is 0 if unknown */
};

/* The source of the namespace, to which the log and the newer commits on the nodes are added. */
enum salvage_base {
    SALVAGE_BASE_NONE,     /* an empty namespace */
    SALVAGE_BASE_SNAPSHOT, /* a metadata snapshot on the nodes */
    SALVAGE_BASE_BACKUP,   /* config->base_backup */
    SALVAGE_BASE_META,     /* config->base_meta */
    SALVAGE_BASE_PRESENT,  /* config->present */
};

struct salvage_config {
    const char *const *dirs; /* directories of stores, or data directories of mounts */
    unsigned dir_count;
    const char *into; /* directory to make, which must not exist or be empty */
    /* id of the replica for which the directory is, 1 .. 255; 0 for a single replica */
    uint16_t id;
    bool is_full;                  /* whether the header of every fragment is read */
    bool dry_run;                  /* whether `into` is removed again after the report */
    struct key_source *key_source; /* where the secret of an encrypted store comes from */
    /* A backup file and an old metadata directory; each may be NULL, and neither is changed. If the
     * nodes have no complete snapshot, the newer one that can be read takes its place. */
    const char *base_backup, *base_meta;
    /* A backup of the metadata that is in use, or NULL. The histories on the nodes are merged into
     * it, so it loses nothing that their log lacks. */
    const char *present;
    salvage_say_fn *say;
    /* May be NULL. Called by the thread of salvage_run(), at most four times per second. */
    void (*progress)(void *arg, const struct salvage_progress *p);
    void *arg; /* of `say` and `progress` */
};

struct salvage_result {
    unsigned stores;
    uint64_t fragments, damaged; /* records that were found, and damaged ones */
    uint64_t records_read;       /* each takes a seek */
    enum salvage_base base;
    bool has_copy; /* `base` is not SALVAGE_BASE_NONE; the next two fields describe it */
    uint64_t copy_slot;
    int64_t copy_ns;       /* time of the copy in nanoseconds since 1970 */
    uint64_t tail_records; /* records of later journal entries that were applied */
    uint64_t tail_slot;    /* last slot that was applied */
    int64_t as_of_ns;      /* time of the newest applied change, or `copy_ns` */
    uint64_t files, small_files, directories;
    /* LIVE chunks, and how many of them have fewer fragments than they should */
    uint64_t chunks, chunks_degraded;
    uint64_t newer;   /* files that were committed after the copy */
    uint64_t deleted; /* files and trash items of the copy that were removed after it */
    /* number of calls of `say` with SALVAGE_CHANGED and SALVAGE_LOST */
    uint64_t changed, lost;
};

/* Returns 0 if a directory was made; everything was recovered if result->lost is 0. If the result
 * is negative, there is no directory, and `why` has the reason. */
int salvage_run(const struct salvage_config *config, struct salvage_result *result,
                char why[VS_WHY_BYTES]);

#endif

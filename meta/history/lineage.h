/* lineage: what a copy of the metadata knows of the library's past, without any clock.
 *
 * The journal is divided into *runs*. Each leader begins one with a random id, so two copies of the
 * metadata that go separate ways, as after a rollback or a restore, share no later run. A run and a
 * slot therefore identify one change, and are its *stamp*. The lineage is a version vector: it has
 * the last slot of each run whose changes the metadata contains. It also has the end of the ids
 * that each owner has reserved, by which ids on the nodes are recognized as those of other
 * metadata. docs/internals/HISTORIES.md explains the design; docs/FORMAT.md has the bytes.
 *
 * Pure. Threads: one writer, or any number of readers. */
#ifndef VS_META_HISTORY_LINEAGE_H
#define VS_META_HISTORY_LINEAGE_H

#include "common/base/id.h"
#include "meta/model/attr.h"

/* Content that a salvage has found on the nodes, but in no log. No lineage covers it. */
#define STAMP_UNLOGGED ((struct stamp){ .run = 0, .slot = 1 })

/* Return what an inode's stamp stands for. `root` is the change that all earlier ones count as. */
static inline struct stamp stamp_or_root(struct stamp stamp, struct stamp root)
{
    return stamp.run == 0 && stamp.slot == 0 ? root : stamp;
}

/* A sorted map whose values only grow. */
struct lineage_map {
    struct lineage_pair {
        uint64_t key, value;
    } * at;
    size_t count, cap;
};

/* A zeroed struct is an empty lineage. */
struct lineage {
    struct lineage_map runs;   /* id -> last slot */
    struct lineage_map owners; /* lineage_owner() -> the sequence number after its last id */
    uint64_t legacy_seq;       /* Owners were not recorded below it, so all those ids are known. */
};

void lineage_close(struct lineage *l);

uint64_t lineage_owner(uint16_t pid, uint32_t inc);

/* These four return 0 or -ENOMEM. None of them makes the lineage forget anything. */
int lineage_add_run(struct lineage *l, struct stamp last);
int lineage_add_owner(struct lineage *l, uint64_t owner, uint64_t end_seq);
int lineage_add_id(struct lineage *l, const struct vs_id *id);
int lineage_unite(struct lineage *l, const struct lineage *other);

/* Return whether the metadata contains this change. */
bool lineage_covers(const struct lineage *l, struct stamp change);
/* Return the first sequence number of this id's owner that the metadata does not know. */
uint64_t lineage_id_end(const struct lineage *l, const struct vs_id *id);
bool lineage_knows_id(const struct lineage *l, const struct vs_id *id);

enum lineage_order {
    LINEAGE_OURS_NEWER, /* We have their change, or a later one. */
    LINEAGE_THEIRS_NEWER,
    LINEAGE_CONCURRENT, /* Neither has seen the other's change, so both must be kept. */
};

/* Compare the last changes of one inode in two histories. */
enum lineage_order lineage_compare(const struct lineage *ours, struct stamp our_change,
                                   const struct lineage *theirs, struct stamp their_change);

#endif

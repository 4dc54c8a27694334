/* sim_undo: random changes of a library with few names, so that they collide, and then an undo. The
 * rules of the journal and the planner are those of the product; the library is in memory. */
#ifndef VS_TESTS_SIM_SIM_UNDO_H
#define VS_TESTS_SIM_SIM_UNDO_H

#include "fs/mount/trash/past/undo.h"
#include "meta/names/apply.h"
#include "tests/sim/sim_world.h"

#define UNDO_STEPS_MAX   40
#define UNDO_NODES_MAX   64
#define UNDO_RECORDS_MAX 1024
#define UNDO_TEXT_BYTES  128
#define UNDO_SETTING     "user.vstack.setting"

extern const struct sim_system sim_undo_system;

/* A name, as a user sees it. */
struct undo_node {
    char path[UNDO_TEXT_BYTES], state[UNDO_TEXT_BYTES];
    struct trash_place at; /* It has no path. */
    struct ns_attr attr;
    unsigned content; /* Each has its own number. 0: a directory. */
    bool is_in_archive;
};

struct undo_tree {
    struct undo_node nodes[UNDO_NODES_MAX]; /* the root first, and then sorted by path */
    unsigned count;
    uint64_t cut;
};

struct undo_library {
    struct undo_live live;
    struct sim_world *w;
    struct kv *kv;
    struct ns_apply *apply;
    uint64_t slot;
    struct vs_buf log;
    struct trash_record records[UNDO_RECORDS_MAX]; /* as of undo_library_read_log() */
    size_t record_count;
};

/* ---- tests/sim/sim_undo_library.c ---- */

/* An empty library with a trash. `l` is zeroed or open. */
void undo_library_open(struct undo_library *l, struct sim_world *w);
void undo_library_close(struct undo_library *l);
/* Returns the status of the entry. */
int undo_library_apply(struct undo_library *l, struct ns_entry e);
int undo_library_act(struct undo_library *l, const struct action *a);
void undo_library_read_tree(struct undo_library *l, struct undo_tree *ret);
void undo_library_read_log(struct undo_library *l);
/* Whether any file or version, also in the trash, has this content. */
bool undo_library_has_content(struct undo_library *l, unsigned content);

#endif

/* vstackfs recover: makes a library mountable whose metadata is missing, damaged or old,
 * and adds what the nodes have of other histories.
 *
 * Happy path: the settings name the data directory; the present metadata is read from a shadow;
 * nodes are searched, and compared with it; the plan is shown and confirmed; new metadata is built
 * beside the old, and only then are the directories renamed. Failure: until those renames nothing
 * has changed, and after an interruption the same command starts again. Nodes are only read.
 *
 * fs/admin/recover/recover_driver.h runs the steps. The rest of this header is its site for one
 * machine, and private to the files recover*.c. After an error `why` is a sentence, or "" if it was
 * printed. */
#ifndef VS_FS_ADMIN_RECOVER_RECOVER_H
#define VS_FS_ADMIN_RECOVER_RECOVER_H

#include "fs/admin/host/units.h"
#include "fs/admin/recover/recover_driver.h"
#include "fs/admin/recover/salvage_view.h"
#include "fs/admin/up/cluster_run.h"
#include "meta/history/lineage.h"
#include "meta/history/salvage_mark.h"
#include "meta/model/fence_state.h"
#include "meta/model/schema.h"
#include "meta/rescue/node_search.h"

cli_fn cli_recover;

#define RECOVER_DIR_BYTES 2048

#define recover_fail(rec, err, ...) vs_explain(err, (rec)->why, __VA_ARGS__)

/* The metadata directory of an embedded library, or of one replica. */
struct recover_meta {
    char dir[RECOVER_DIR_BYTES + 16];
    uint16_t id; /* of the replica; 0: the mount holds it */
    enum recover_state state;
    bool is_running;
    /* The rest is known if it could be read, which running replicas are not. */
    struct vs_id library;
    struct fence_state fence;
    struct vs_id snapshot; /* its first chunk; zero if there is none, or in one of several */
    bool is_encrypted, has_files, has_deletion_hold;
    bool may_lack_changes; /* see history_may_lack_changes() */
    bool lacks_changes;    /* A mount or `gc` has found some, and recorded it with the hold. */
    struct vs_buf missing_segments; /* ids that its salvage has not found; the owner closes it */
    struct lineage lineage;         /* the owner closes it */
    struct salvage_mark mark;
    bool marks_owners;     /* set by the caller: `machine` is for setup (former_owners.h) */
    struct vs_buf machine; /* its MACHINE_RECORD_XATTR; the owner closes it */
};

/* What mount.conf says, if it is about the data directory. The texts point into `options`. */
struct recover_unit {
    bool has_data;
    char mountpoint[UNIT_VALUE_BYTES], options[UNIT_VALUE_BYTES];
    const char *key_file, *cluster_file, *disks[CLI_DISKS_MAX];
    unsigned disk_count;
    struct s3_place_options bucket;
};

struct recover {
    const struct cli_args *cli;
    struct recover_options options;
    char data[RECOVER_DIR_BYTES]; /* absolute; the data directory, or that of the cluster */
    struct recover_unit unit;
    bool is_cluster; /* `cluster` is open */
    struct cluster_run cluster;
    int lock_fd; /* of DATA/lock, or negative */

    struct recover_meta metas[CLUSTER_METAS_MAX];
    unsigned meta_count;
    struct ns_node members[NS_NODE_NUMBER_MAX]; /* the nodes that the metadata knows */
    unsigned member_count;

    struct node_search search;
    struct recover_candidate candidates[NODE_SEARCH_MAX]; /* one for each of search.nodes */
    struct recover_hints hints;
    struct vs_id library;
    const struct found_node *nodes[NODE_SEARCH_MAX]; /* those that are used */
    const char *places[NODE_SEARCH_MAX];             /* their paths */
    unsigned node_count;

    enum recover_state state;
    const struct found_node *ahead; /* has changes that the metadata lacks; or NULL */
    bool is_unconfirmed; /* It is not old, but no node has its snapshot: a mount is read-only. */
    bool is_behind;      /* see struct recover_findings */
    enum recover_action action;

    struct salvage_view view;
    struct salvage_result result;
    bool has_result, is_changed, has_former_machine;
    struct vs_json *report;    /* for --json */
    struct vs_json *set_aside; /* array of paths, for `report`; NULL before a rebuild */
    char why[VS_WHY_BYTES];
};

/* ---- recover_settings.c ---- */

/* Set `data` and `unit`. `dir` is the directory to use, or NULL for the configured one. */
int recover_read_settings(struct recover *rec, const char *dir);
/* Write the full form of a --disk: an absolute path, or a bucket with its options. */
int recover_complete_place(struct recover *rec, const char *text,
                           const struct s3_place_options *bucket, char ret[RECOVER_DIR_BYTES]);
/* Write DATA/name, and return `ret`. */
const char *recover_path(const struct recover *rec, const char *name, char ret[CLI_PATH_BYTES]);
bool recover_data_has(const struct recover *rec, const char *name);

/* ---- recover_meta.c ---- */

/* Read m->dir without changing it, and `members` if those are unknown. Readable metadata is
 * RECOVER_CURRENT until recover_compare(). An error is no evidence of damage. */
int recover_read_meta(struct recover *rec, struct recover_meta *m);
void recover_meta_close(struct recover_meta *m);
/* Compare the metadata with the nodes, and set `state`, `ahead` and `is_behind`. */
int recover_compare(struct recover *rec);

/* ---- recover_find.c ---- */

/* Fill in `search` and `candidates`, and choose `library` and `nodes`. */
int recover_find(struct recover *rec);
/* Write where a member should be. False: it is no directory or bucket. */
bool recover_member_place(const struct recover *rec, const struct ns_node *member,
                          char ret[CLI_PATH_BYTES]);
/* Return the node in use that is this member, or NULL. */
const struct found_node *recover_member_node(const struct recover *rec,
                                             const struct ns_node *member);

/* ---- recover_build.c: the site's steps after the plan; `arg` is the struct recover ---- */

/* Write what the driver needs to know, once `action` is chosen. */
void recover_describe_plan(struct recover *rec, struct recover_plan *ret);
int recover_prepare(void *arg);
int recover_back_up(void *arg, struct recover_backup *ret);
int recover_examine(void *arg);
int recover_finish(void *arg);
int recover_install(void *arg);

/* ---- recover_view.c: these print, or with --json add to `report` ---- */

void recover_show_libraries(struct recover *rec);
/* Show the library, its nodes and its metadata. */
void recover_show_findings(struct recover *rec);
void recover_show_plan(struct recover *rec, const struct recover_plan *plan);
/* For use after a rebuild: without metadata, the plan cannot know which nodes are absent. */
void recover_show_absent_nodes(const struct recover *rec);
void recover_show_next_command(struct recover *rec);

#endif

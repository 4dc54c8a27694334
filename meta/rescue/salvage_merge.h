/* The state of a merge of another history ("theirs") into the salvaged namespace ("ours"). For
 * the files salvage_merge*.c. */
#ifndef VS_META_RESCUE_SALVAGE_MERGE_H
#define VS_META_RESCUE_SALVAGE_MERGE_H

#include "meta/rescue/salvage_holds.h"

#define MERGE_DAMAGED_VERSION_TEXT                                                                 \
    "%.*s: another history has damaged it; the damaged version is in the trash"

struct id_list {
    struct vs_id *ids; /* ascending */
    size_t count, cap;
};

/* A file with several names that has got another inode number. */
struct merge_link {
    uint64_t theirs, ours;
};

struct history_merge {
    struct salvage *s;
    struct kv *theirs;
    const struct salvage_history *history; /* theirs */
    struct held_contents held;             /* by their trash */
    struct id_list used; /* the segments and chunks of all our files, once `has_used` is set */
    bool has_used;
    struct id_list added; /* those of the items that were added to our trash since */
    struct merge_link *links;
    size_t link_count, link_cap;
    uint64_t files; /* that were added or changed */
};

/* One of their names. */
struct item {
    struct item *parent;
    const char *name;
    size_t name_len;
    struct ns_attr attr;
    uint64_t ours; /* our inode for it; 0 while there is none */
    unsigned depth;
    bool is_in_trash;  /* it gets a name only for a moment */
    bool is_displaced; /* Its directory is gone, so `parent` is the root. */
    struct history_merge *m;
};

/* The content of one inode. */
struct merge_content {
    struct vs_buf bytes; /* inline data or manifest head */
    struct id_list ids;  /* its segments, and the chunks of those that are on the nodes */
    struct ns_new_content content;
    bool is_whole; /* all its chunks can be read */
};

/* Close *ret also after an error. */
int merge_content_read(struct salvage *s, struct kv *ns, uint64_t ino, struct merge_content *ret);
/* The same for a commit. Its `content` is set only if it is whole. */
int merge_content_of_commit(struct salvage *s, const struct file_about *about,
                            struct merge_content *ret);
void merge_content_close(struct merge_content *c);
bool merge_content_is_same(const struct merge_content *a, const struct merge_content *b);
bool merge_content_overlaps(const struct merge_content *a, const struct merge_content *b);
/* Add the ids of `other` to those of `c`. */
int merge_content_unite(struct merge_content *c, const struct merge_content *other);

enum merge_sharing {
    SHARES_NOTHING,
    SHARES_ALL,  /* we have this content already */
    SHARES_SOME, /* deleting one of two such files would damage the other */
};
/* Compare their content with all of ours except `replaced`, which may be NULL. Returns enum
 * merge_sharing, or a negative code. */
int merge_content_sharing(struct history_merge *m, const struct merge_content *theirs,
                          const struct merge_content *replaced);
/* Return 1 if the nodes have all of their content, and we neither have it nor have deleted it;
 * otherwise 0, or a negative code. */
int merge_content_is_unknown(struct history_merge *m, const struct merge_content *theirs);
int merge_content_add_used(struct history_merge *m, const struct merge_content *theirs);
/* Give our inode `it->ours` their content, and release what only `ours` has. The trash keeps `ours`
 * under the name of `it`. */
int merge_content_replace(const struct item *it, const struct merge_content *ours,
                          const struct merge_content *theirs);
/* Keep `other`, which shares chunks with `ours`, as an old version of it->ours. -EBUSY: there is no
 * trash. */
int merge_content_add_version(const struct item *it, const struct merge_content *ours,
                              const struct merge_content *other);

/* ---- functions of salvage_merge.c, for salvage_merge_trash.c ---- */
int merge_attr_read(struct kv *ns, uint64_t ino, struct ns_attr *ret);
/* Find the inode in the other namespace. Two restores give the same numbers to different files. */
bool merge_twin_find(struct kv *ns, const struct ns_attr *a, struct ns_attr *ret);
/* Return whether their log has a change of this inode that we lack. */
bool merge_is_news(const struct item *it);
bool merge_has_content(struct item *it, uint64_t ino, const struct merge_content *theirs);
/* Add their content as a file of its own. -EBUSY: it shares chunks with one of ours. */
int merge_file_add(struct item *it, const struct merge_content *theirs);
/* Give our inode their name, as another link. */
int merge_name_give(struct item *it, const struct ns_attr *ours);
/* Report an error as a loss, and return it only if it is fatal. */
int merge_failure_report(const struct item *it, int r);

/* ---- functions of salvage_merge_shared.c ---- */
/* Like merge_content_sharing(), for all of ours except the file `ino` and its old versions. */
int merge_sharing_outside(struct history_merge *m, const struct merge_content *theirs,
                          uint64_t ino);
/* Keep their content as an old version of the file whose chunks it shares. If we have deleted that,
 * it gets the name of `it`. `their_ino` is the file in their history. */
int merge_shared_add(struct item *it, const struct merge_content *theirs, uint64_t their_ino,
                     bool holds);

/* ---- functions of salvage_merge_trash.c ---- */
int merge_trash(struct item *root);

#endif

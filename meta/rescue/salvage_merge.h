/* The state of a merge of another history ("theirs") into the salvaged namespace ("ours"). For
 * salvage_merge.c and salvage_merge_content.c. */
#ifndef VS_META_RESCUE_SALVAGE_MERGE_H
#define VS_META_RESCUE_SALVAGE_MERGE_H

#include "meta/model/trash.h"
#include "meta/rescue/salvage_impl.h"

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
    struct trash_state their_trash;
    struct id_list used; /* the segments and chunks of all our files, once `has_used` is set */
    bool has_used;
    struct id_list added; /* those of the items that were added to our trash since */
    struct merge_link *links;
    size_t link_count, link_cap;
    uint64_t files; /* that were added or changed */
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
void merge_content_close(struct merge_content *c);
bool merge_content_is_same(const struct merge_content *a, const struct merge_content *b);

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
/* Give our inode their content, and release what only `ours` has. */
int merge_content_replace(struct history_merge *m, const struct ns_attr *inode,
                          struct merge_content *ours, const struct merge_content *theirs);

#endif

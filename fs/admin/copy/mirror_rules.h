/* mirror_rules: decides which names in a mirror it may delete, which copies a run reads, how long
 * old files stay, and what access a restore leaves.
 *
 * Pure. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_RULES_H
#define VS_FS_ADMIN_COPY_MIRROR_RULES_H

#include <stdint.h>
#include <sys/stat.h>

enum mirror_claim {
    /* The mirror did not make it. It is never touched, and blocks its path. */
    MIRROR_CLAIM_FOREIGN,
    /* The mirror made it, but not here or not from this source. It becomes the copy of an equal
     * file at its path, gets a numbered name to make way for a different one, and always stays. */
    MIRROR_CLAIM_UNPROVEN,
    /* The mirror made it at this path, and deletes it when the source has. */
    MIRROR_CLAIM_OWN,
};

/* What is known about one name in the destination. */
struct mirror_evidence {
    bool is_directory;
    bool has_origin; /* For a link or special file, which cannot have one: its directory has. */
    bool has_list;   /* of paths (fs/admin/copy/mirror_paths.h) */
    bool is_listed;
    bool has_source_path;  /* The source has something at this path. */
    bool has_source_moved; /* The source has its inode, and no copy of that is at a source path. */
};

enum mirror_claim mirror_claim_decide(const struct mirror_evidence *e);

#define MIRROR_SCRUB_DAYS 90 /* in which each copy is read once */

/* A run reads the copies whose turn is one of the `days` that end with `last_day`. */
struct mirror_share {
    uint64_t last_day, days;
};

/* Days count from 1970. `done_day` is the `last_day` of the previous share; 0: there was none. */
struct mirror_share mirror_share_after(uint64_t done_day, uint64_t today);
bool mirror_share_has(struct mirror_share share, uint64_t inode);

#define MIRROR_KEEP_S_DEFAULT (INT64_C(30) * 86400)
#define MIRROR_KEEP_S_SPARE   (INT64_C(365) * 86400)

/* Return how long old files stay while the disk has space, if they must stay for `keep_s`. Whoever
 * has chosen less than the default wants them gone by then. */
int64_t mirror_longest_keep_s(int64_t keep_s);
/* Return how much old files must free so that `missing_bytes` fit, and a tenth of the disk stays
 * free. `total_bytes` is 0 if it is unknown. */
uint64_t mirror_shortage_bytes(uint64_t total_bytes, uint64_t free_bytes, uint64_t missing_bytes);

/* Return the mode of the directory `target` without the access of those whom `mirrored` keeps out.
 * `has_same_acl`: their group bits mean the same. */
mode_t mirror_narrowed_mode(const struct stat *mirrored, const struct stat *target,
                            bool has_same_acl);

#endif

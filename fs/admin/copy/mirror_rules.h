/* mirror_rules: decides which names in a mirror it may delete.
 *
 * Pure. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_RULES_H
#define VS_FS_ADMIN_COPY_MIRROR_RULES_H

#include <stdbool.h>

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

#endif

/* mirror_rules: see the header. */
#include "fs/admin/copy/mirror_rules.h"

#define FREE_SHARE 10

enum mirror_claim mirror_claim_decide(const struct mirror_evidence *e)
{
    /* Without a list, only the source can show where the mirror has put a file. A directory is
     * removed only if it is empty. */
    const bool is_explained = e->is_directory || e->has_source_path || e->has_source_moved;

    if (!e->has_origin)
        return MIRROR_CLAIM_FOREIGN;
    if (e->has_list ? e->is_listed : is_explained)
        return MIRROR_CLAIM_OWN;
    return MIRROR_CLAIM_UNPROVEN;
}

struct mirror_share mirror_share_after(uint64_t done_day, uint64_t today)
{
    const bool has_days = done_day != 0 && done_day < today;

    return (struct mirror_share){ .last_day = today, .days = has_days ? today - done_day : 0 };
}

bool mirror_share_has(struct mirror_share share, uint64_t inode)
{
    const uint64_t days_since_turn = (share.last_day + inode) % MIRROR_SCRUB_DAYS;

    return days_since_turn < share.days;
}

int64_t mirror_longest_keep_s(int64_t keep_s)
{
    const bool uses_spare_space = keep_s >= MIRROR_KEEP_S_DEFAULT && keep_s < MIRROR_KEEP_S_SPARE;

    return uses_spare_space ? MIRROR_KEEP_S_SPARE : keep_s;
}

uint64_t mirror_shortage_bytes(uint64_t total_bytes, uint64_t free_bytes, uint64_t missing_bytes)
{
    const uint64_t wanted_bytes = total_bytes / FREE_SHARE + missing_bytes;

    if (total_bytes == 0) /* Only a failed write shows that it is full. */
        return missing_bytes;
    return wanted_bytes > free_bytes ? wanted_bytes - free_bytes : 0;
}

mode_t mirror_narrowed_mode(const struct stat *mirrored, const struct stat *target,
                            bool has_same_acl)
{
    const mode_t enters = S_IROTH | S_IXOTH;
    const bool is_same_group = has_same_acl && mirrored->st_gid == target->st_gid;
    const mode_t others_lack = ~mirrored->st_mode & enters;
    const mode_t group_lacks = is_same_group ? ~(mirrored->st_mode >> 3) & enters : others_lack;

    return target->st_mode & ~(others_lack | group_lacks << 3);
}

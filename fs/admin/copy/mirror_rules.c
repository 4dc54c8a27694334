/* mirror_rules: see the header. */
#include "fs/admin/copy/mirror_rules.h"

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

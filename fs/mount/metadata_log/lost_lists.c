/* lost_lists: see the header. */
#include "fs/mount/metadata_log/lost_lists.h"
#include "common/base/cleanup.h"
#include "fs/mount/read/content.h"
#include "ingest/put/segment_copy.h"
#include "meta/inventory/frag_lists.h"

#define IDS_AT_ONCE 1024

static int lists_open(struct vsfs *fs, struct frag_lists *ret, uint32_t page)
{
    const int r = frag_lists_open(ret, &fs->stores, page);

    ret->from_memory = true;
    return r;
}

/* A store that is down, or has not been listed, may have any copy. */
static bool are_all_known(const struct frag_lists *lists)
{
    for (unsigned i = 0; i < lists->count; i++)
        if (lists->list[i].is_away || lists->list[i].is_unlisted)
            return false;
    return true;
}

/* The register is read last, because a deleted segment has no copy either. */
static int is_lost(struct vsfs *fs, struct frag_lists *lists, const struct vs_id *id)
{
    const struct node_set holders = frag_lists_with(lists, id, SEGMENT_COPY_STORES);
    struct meta_reg reg = { .id = *id };
    int r;

    if (!node_set_is_empty(&holders) || !are_all_known(lists))
        return 0;
    r = meta_regs_read(fs->meta, id, 1, &reg);
    if (r == 0)
        r = reg.status == 0 && reg.current.len > 0 && reg.current.data[0] == PLACE_SEGMENT;
    meta_regs_close(&reg, 1);
    return r;
}

int lost_lists_in_file(struct vsfs *fs, uint64_t ino)
{
    struct content *content = NULL;
    struct frag_lists lists;
    int r = lists_open(fs, &lists, FRAG_LISTS_PAGE_MIN);

    if (r < 0)
        return r;
    r = content_load_wait(fs->meta, ino, &content, NULL);
    for (uint32_t n = 0; r == 0 && n < content->head.segment_count; n++)
        r = is_lost(fs, &lists, &content->head.segments[n].id);
    content_put(content);
    frag_lists_close(&lists);
    return r;
}

int lost_lists_in_library(struct vsfs *fs)
{
    VS_AUTO_FREE struct vs_id *ids = calloc(IDS_AT_ONCE, sizeof(*ids));
    struct vs_id after = { .b = { 0 } };
    struct frag_lists lists;
    int count = IDS_AT_ONCE;
    int r = ids != NULL ? lists_open(fs, &lists, FRAG_LISTS_PAGE_MAX) : -ENOMEM;

    if (r < 0)
        return r;
    while (r == 0 && count == IDS_AT_ONCE && are_all_known(&lists)) {
        count = meta_scan_ids(fs->meta, META_SCAN_REGISTERS, &after, ids, IDS_AT_ONCE);
        for (int i = 0; r == 0 && i < count; i++) {
            after = ids[i];
            if (vs_id_type(&ids[i]) != VS_ID_CHUNK)
                r = is_lost(fs, &lists, &ids[i]);
        }
    }
    frag_lists_close(&lists);
    return count < 0 ? count : r;
}

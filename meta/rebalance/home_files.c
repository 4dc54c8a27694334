/* home_files: finds the folders by their attribute, and walks them. */
#include "meta/rebalance/home_files.h"
#include "meta/client/tree_walk.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define DISKS_XATTR META_SETTING_PREFIX "disks" /* "home" is its only value. */
#define PAGE_INODES 256

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

static int add_name(void *arg, struct tree_walk_entry *entry)
{
    struct home_files *h = arg;

    return vs_buf_append(&h->inodes, &entry->dirent->attr.ino, sizeof(uint64_t), SIZE_MAX);
}

static int add_if_home(struct home_files *h, struct meta_client *meta, uint64_t dir)
{
    const struct tree_walk walk = { .meta = meta, .visit = add_name, .arg = h };
    struct meta_req q = {
        .op = META_GETXATTR, .ino = dir, .name = DISKS_XATTR, .name_len = strlen(DISKS_XATTR)
    };
    const int r = meta_call(meta, &q);

    vs_buf_close(&q.bytes);
    if (r < 0)
        return r == -ENODATA || r == -ENOENT ? 0 : r;
    h->has_folder = true;
    return tree_walk_run(&walk, dir);
}

int home_files_read(struct home_files *h, struct meta_client *meta, int64_t now_s)
{
    uint64_t page[PAGE_INODES], after = 0;
    int count = PAGE_INODES, r = 0;

    home_files_close(h);
    h->read_s = now_s;
    while (r == 0 && count == PAGE_INODES) {
        count = meta_scan_u64(meta, META_SCAN_SETTINGS, after, page, PAGE_INODES);
        r = count < 0 ? count : 0;
        for (int n = 0; r == 0 && n < count; n++) {
            after = page[n];
            r = add_if_home(h, meta, after);
        }
    }
    if (h->inodes.len > 0)
        qsort(h->inodes.data, h->inodes.len / sizeof(after), sizeof(after), compare_inodes);
    return r;
}

void home_files_close(struct home_files *h)
{
    vs_buf_close(&h->inodes);
    *h = (struct home_files){ 0 };
}

bool home_files_may_have(const struct home_files *h, const struct ns_attr *file)
{
    if (!h->has_folder)
        return false;
    if (file->ctime.s >= h->read_s)
        return true;
    return h->inodes.len > 0 &&
           bsearch(&file->ino, h->inodes.data, h->inodes.len / sizeof(file->ino), sizeof(file->ino),
                   compare_inodes) != NULL;
}

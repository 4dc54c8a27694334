/* form: finds the form in which the chunks of a written file are stored: the one that was set for
 * the file or a folder above it, or that of the store's settings.
 *
 * Happy path: the metadata are asked once for each write state, before its first chunk. A file in
 * the inbox gets the form of the folder of the library in which it will appear. Files that are kept
 * in the metadata have no chunks, so nothing is asked for them. Failure: without an answer the file
 * gets the usual form, which the healer (meta/repair/heal.h) changes later. */
#include "fs/mount/folders/setting.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/write/parts.h"
#include "meta/inventory/store_domains.h"
#include "meta/tiering/redundancy_config.h"

#define FORM_DEPTH_MAX 16 /* Files deeper in the inbox get the form of a folder above. */
#define DISKS_SAMPLES  7  /* chunks whose registers give the disk set of a file */

/* Find the folder `name` in `dir`. Returns `dir` itself if there is none. */
static uint64_t folder_in(struct vsfs *fs, uint64_t dir, uint64_t inbox_dir)
{
    struct inode *i = inode_find(fs->inodes, inbox_dir);
    struct meta_req q = { .op = META_LOOKUP, .ino = dir, .stale_if_down = true };
    struct inode_state s;

    if (i == NULL)
        return dir;
    s = inode_state(i);
    inode_put(fs->inodes, i);
    q.name = s.name;
    q.name_len = s.len;
    return s.len > 0 && meta_call(fs->meta, &q) == 0 ? q.attr.ino : dir;
}

/* Return the folder of the library in which the files of this folder of the inbox appear, or the
 * nearest one above it that exists. */
static uint64_t library_folder(struct vsfs *fs, uint64_t dir)
{
    uint64_t inside[FORM_DEPTH_MAX];
    unsigned depth = 0;

    while (dir != NS_INO_INBOX) {
        struct meta_req q = { .op = META_GETATTR, .ino = dir, .stale_if_down = true };

        if (depth == FORM_DEPTH_MAX || meta_call(fs->meta, &q) < 0 || q.attr.parent == 0)
            return NS_INO_ROOT;
        if (q.attr.mirror != 0) {
            dir = q.attr.mirror;
            break;
        }
        inside[depth++] = dir;
        dir = q.attr.parent;
    }
    if (dir == NS_INO_INBOX)
        dir = NS_INO_ROOT;
    while (depth > 0) {
        uint64_t next = folder_in(fs, dir, inside[--depth]);

        if (next == dir)
            break;
        dir = next;
    }
    return dir;
}

/* Without an answer the new chunks get other disks, and the repair gathers the file later. */
void wfile_disks_find(struct vsfs *fs, struct wfile *w)
{
    struct meta_reg regs[DISKS_SAMPLES] = { 0 };
    struct vs_id ids[DISKS_SAMPLES];
    struct file_tally tally;
    struct file_set set;
    uint32_t count = 0;
    size_t next = 0;

    if (w->base == NULL || w->base->kind != NS_CONTENT_CHUNKS)
        return;
    if (upload_disks_are_known(fs->uploads, &w->disks) || wfile_load_chunks(w) < 0)
        return;
    for (size_t n = 0; n < w->base_chunk_count && count < DISKS_SAMPLES; n++) {
        if (n < next || vs_id_is_zero(&w->base_chunks[n].id))
            continue;
        ids[count++] = w->base_chunks[n].id;
        next = n + (w->base_chunk_count + DISKS_SAMPLES - 1) / DISKS_SAMPLES;
    }
    file_tally_init(&tally, NULL);
    if (count > 0 && meta_regs_read(fs->meta, ids, count, regs) == 0) {
        for (const struct meta_reg *reg = regs; reg < regs + count; reg++) {
            struct place_value v;

            if (reg->status == 0 &&
                place_value_decode(reg->current.data, reg->current.len, &v) == 0)
                file_tally_add(&tally, &v);
        }
    }
    meta_regs_close(regs, count);
    file_tally_set(&tally, &set);
    upload_disks_adopt(fs->uploads, &w->disks, &set);
}

void wfile_form_find(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    const struct redundancy_domains domains = store_domains(&fs->stores).known;
    const struct vs_form usual = { .red = redundancy_usual(&domains) };
    struct inode_state s = inode_state(i);
    struct redundancy_wish wish = { 0 };
    struct redundancy_rules rules;
    struct vs_form form = usual;
    uint64_t dir = s.parent;
    int r = 0;

    if (w->has_form)
        return;
    wfile_disks_find(fs, w);
    if (s.is_stored)
        r = redundancy_setting_read(fs->meta, i->ino, &wish.set);
    if (dir != 0 && fs->inbox != NULL && inbox_has_dir(fs->inbox, dir))
        dir = library_folder(fs, dir);
    if (r == 0 && wish.set.red.kind == VS_RED_NONE && dir != 0)
        r = redundancy_setting_above(fs->meta, dir, &wish.set);
    if (r == 0 && dir != 0 && usage_may_have_home(fs->usage))
        w->disks.follows_metadata = folder_writes_home(fs->meta, dir);
    if (r == 0)
        r = redundancy_config_read(fs->meta, &rules);
    if (r == 0)
        form = redundancy_form(&rules, &wish, &usual, &domains);
    VS_LOCK_SCOPE(&w->lock);
    w->has_form = true;
    if (!vs_form_same(&form, &usual))
        w->form = form;
    if (w->tail != NULL)
        upload_set_form(w->tail, &w->form);
}

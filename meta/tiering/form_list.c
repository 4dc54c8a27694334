/* form_list: see the header. */
#include "meta/tiering/form_list.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/client/trash_read.h"
#include "meta/model/manifest.h"
#include "meta/model/record.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SETTINGS_MAX 65536      /* files and folders with a setting; more make the list partial */
#define FOLDERS_MAX  (1u << 20) /* that wait to be read */
#define NAMES_PAGE   64

/* What is set for an inode. */
struct setting {
    uint64_t ino;
    struct vs_form form;
};

struct reading {
    struct meta_client *meta;
    struct vs_buf settings; /* of struct setting, ascending */
    struct vs_buf folders;  /* of struct setting: folders to be read, and what is set for them */
    struct vs_buf items;    /* of struct form_item */
    bool is_partial;
};

/* Go on without a file that was removed or cannot be read; not without the metadata. */
static int pass_over(struct reading *r, int err)
{
    if (err >= 0 || err == -VS_EDOWN || err == -ENOMEM)
        return err < 0 ? err : 0;
    r->is_partial = r->is_partial || err != -ENOENT;
    return 0;
}

/* ---- one file ---- */

static int add_chunk(struct reading *r, const struct vs_id *id, const struct redundancy_wish *wish)
{
    struct form_item item = { .id = *id, .wish = *wish };

    return vs_buf_append(&r->items, &item, sizeof(item), FORM_LIST_CHUNKS_MAX * sizeof(item));
}

static int add_segment(struct reading *r, const struct vs_id *id,
                       const struct redundancy_wish *wish)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    struct meta_reg reg = { .id = *id };
    int n = chunks != NULL ? meta_regs_read(r->meta, id, 1, &reg) : -ENOMEM;

    if (n == 0)
        n = reg.status;
    if (n == 0)
        n = mf_segment_decode(reg.current.data, reg.current.len, chunks);
    meta_regs_close(&reg, 1);
    for (int i = 0; i < n; i++) {
        int err = vs_id_is_zero(&chunks[i].id) ? 0 : add_chunk(r, &chunks[i].id, wish);

        if (err < 0)
            return err;
    }
    return n < 0 ? n : 0;
}

static int add_file(struct reading *r, uint64_t ino, const struct redundancy_wish *wish)
{
    struct meta_req q = { .op = META_CONTENT, .ino = ino };
    struct mf_head head = { 0 };
    struct vs_id probe;
    int err = meta_call(r->meta, &q);

    if (err == 0 && S_ISREG(q.attr.mode) && q.attr.content == NS_CONTENT_CHUNKS)
        err = mf_head_decode(q.bytes.data, q.bytes.len, &head);
    for (uint32_t i = 0; err == 0 && i < head.segment_count; i++)
        err = add_segment(r, &head.segments[i].id, wish);
    if (err == 0 && head.segment_count > 0)
        err = meta_probe_chunk(r->meta, ino, &probe);
    if (err > 0)
        err = add_chunk(r, &probe, wish);
    mf_head_close(&head);
    vs_buf_close(&q.bytes);
    return pass_over(r, err);
}

/* ---- what owners set ---- */

static int setting_cmp(const void *a, const void *b)
{
    const struct setting *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

static const struct setting *setting_of(const struct reading *r, uint64_t ino)
{
    struct setting key = { .ino = ino };

    return r->settings.len == 0 ? NULL
                                : bsearch(&key, r->settings.data, r->settings.len / sizeof(key),
                                          sizeof(key), setting_cmp);
}

static int read_setting(struct reading *r, uint64_t ino)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR) };
    struct setting s;
    int err = meta_call(r->meta, &q);

    memset(&s, 0, sizeof(s));
    s.ino = ino;
    if (err == 0)
        err = redundancy_set_parse((const char *)q.bytes.data, q.bytes.len, &s.form);
    vs_buf_close(&q.bytes);
    if (err == 0 && s.form.red.kind != VS_RED_NONE) /* "auto" is the same as no setting */
        err = vs_buf_append(&r->settings, &s, sizeof(s), SETTINGS_MAX * sizeof(s));
    return err == -ENODATA ? 0 : pass_over(r, err);
}

/* Add the files of a folder, and remember the folders in it. Those with a setting of their own are
 * left out, since that one counts for them. */
static int read_folder(struct reading *r, const struct setting *folder)
{
    VS_AUTO_FREE struct ns_dirent *names = calloc(NAMES_PAGE, sizeof(*names));
    const struct redundancy_wish wish = { .set = folder->form };
    struct meta_req q = {
        .op = META_READDIR, .ino = folder->ino, .dirents = names, .dirents_max = NAMES_PAGE
    };
    int err = names != NULL ? 0 : -ENOMEM;

    while (err == 0) {
        err = meta_call(r->meta, &q);
        for (uint32_t i = 0; err == 0 && i < q.dirents_count; i++) {
            struct setting s = { .ino = names[i].attr.ino, .form = folder->form };

            q.cookie = names[i].cookie;
            if (setting_of(r, s.ino) != NULL)
                continue;
            if (S_ISDIR(names[i].attr.mode))
                err = vs_buf_append(&r->folders, &s, sizeof(s), FOLDERS_MAX * sizeof(s));
            else if (S_ISREG(names[i].attr.mode))
                err = add_file(r, s.ino, &wish);
        }
        if (q.dirents_count == 0)
            break;
    }
    return err == -ENOTDIR ? err : pass_over(r, err);
}

static int add_set(struct reading *r, const struct setting *s)
{
    const struct redundancy_wish wish = { .set = s->form };
    struct setting folder = *s;
    int err;

    err = read_folder(r, &folder);
    if (err == -ENOTDIR)
        return add_file(r, s->ino, &wish);
    while (err == 0 && r->folders.len > 0) {
        r->folders.len -= sizeof(folder);
        memcpy(&folder, r->folders.data + r->folders.len, sizeof(folder));
        err = read_folder(r, &folder);
        err = err == -ENOTDIR ? 0 : err;
    }
    return err;
}

/* ---- the trash ---- */

#define TRASH_DEPTH_MAX 2048

/* A file, version or directory in the trash, and the directory that it was in. */
struct trashed {
    uint64_t ino, dir;
    uint64_t content_ino; /* 0 for a directory */
};

static int trashed_cmp(const void *a, const void *b)
{
    const struct trashed *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

static int trashed_read(struct reading *r, struct vs_buf *ret)
{
    bool has_more = true;
    int err = 0;

    for (uint64_t after = 0; err == 0 && has_more;) {
        struct vs_buf page;
        struct vs_rd rd;

        err = trash_page_read(r->meta, TRASH_READ_LOG, after, &page);
        has_more = page.len > 0;
        for (rd = vs_rd_init(page.data, page.len); err == 0 && vs_rd_left(&rd) > 0;) {
            struct trash_record t;
            struct trashed item;
            size_t len;
            const uint8_t *bytes = vs_rd_blob(&rd, page.len, &len);

            err = rd.err < 0 ? rd.err : ns_record_decode(NS_T_TRASH_LOG, bytes, len, &t);
            if (err < 0)
                break;
            after = t.seq;
            item =
                (struct trashed){ t.ino, t.place.dir, t.version_ino != 0 ? t.version_ino : t.ino };
            item.content_ino = S_ISDIR(t.mode) ? 0 : item.content_ino;
            if ((t.flags & TRASH_F_KEPT) != 0 && (S_ISDIR(t.mode) || t.bytes > 0))
                err = vs_buf_append(ret, &item, sizeof(item), FORM_LIST_CHUNKS_MAX * sizeof(item));
        }
        vs_buf_close(&page);
    }
    return err;
}

static int add_trashed(struct reading *r, const struct trashed *all, size_t count,
                       const struct trashed *file)
{
    const struct setting *s = setting_of(r, file->ino);
    struct trashed at = { .ino = file->dir };

    for (unsigned depth = 0; s == NULL && at.ino != 0 && depth < TRASH_DEPTH_MAX; depth++) {
        const struct trashed *removed = bsearch(&at, all, count, sizeof(at), trashed_cmp);
        struct meta_req q = { .op = META_GETATTR, .ino = at.ino };

        s = setting_of(r, at.ino);
        if (s == NULL && removed == NULL && meta_call(r->meta, &q) < 0)
            return pass_over(r, q.status);
        at.ino = removed != NULL ? removed->dir : q.attr.parent;
    }
    return s != NULL ? add_file(r, file->content_ino, &(struct redundancy_wish){ .set = s->form })
                     : 0;
}

/* The trash keeps the setting of the folder that it came from, so that a deletion converts
 * nothing, and fetches nothing from a bucket. */
static int add_trash(struct reading *r)
{
    struct vs_buf list = { 0 };
    int err = pass_over(r, trashed_read(r, &list));
    struct trashed *all = (struct trashed *)(void *)list.data;
    const size_t count = list.len / sizeof(*all);

    if (count > 0)
        qsort(all, count, sizeof(*all), trashed_cmp);
    for (size_t n = 0; err == 0 && n < count; n++)
        err = all[n].content_ino != 0 ? add_trashed(r, all, count, &all[n]) : 0;
    vs_buf_close(&list);
    return err;
}

/* ---- what is watched ---- */

static int add_watched(struct reading *r, uint64_t ino, const struct redundancy_rules *rules,
                       int64_t now_s)
{
    struct meta_req q = { .op = META_VIEWS, .ino = ino };
    struct redundancy_wish wish = { .heat = REDUNDANCY_COLD };
    struct views v = { 0 };
    int err = meta_call(r->meta, &q);

    if (err == 0 && q.bytes.len > 0)
        err = ns_record_decode(NS_T_VIEWS, q.bytes.data, q.bytes.len, &v);
    vs_buf_close(&q.bytes);
    if (err == 0)
        wish.heat = (uint8_t)redundancy_heat(rules, &v, now_s);
    return err < 0 || wish.heat == REDUNDANCY_COLD ? pass_over(r, err) : add_file(r, ino, &wish);
}

/* Call read_setting() or add_watched() for each item of a list. */
static int each_inode(struct reading *r, enum meta_scan scan, const struct redundancy_rules *rules,
                      int64_t now_s)
{
    VS_AUTO_FREE uint64_t *inos = calloc(META_LIST_MAX, sizeof(*inos));
    uint64_t after = 0;
    int n = inos != NULL ? 1 : -ENOMEM, err = 0;

    while (n > 0) {
        n = meta_scan_u64(r->meta, scan, after, inos, META_LIST_MAX);
        for (int i = 0; err == 0 && i < n; i++)
            err = scan == META_SCAN_FORMS ? read_setting(r, inos[i])
                                          : add_watched(r, inos[i], rules, now_s);
        if (err < 0)
            return err;
        after = n > 0 ? inos[n - 1] : after;
    }
    return n;
}

/* ---- the list ---- */

/* By chunk; what is set comes before the heat, and more fragments before fewer. */
static int item_cmp(const void *a, const void *b)
{
    const struct form_item *x = a, *y = b;
    int r = vs_id_cmp(&x->id, &y->id);

    if (r == 0)
        r = y->wish.set.red.m - x->wish.set.red.m;
    return r != 0 ? r : memcmp(&y->wish, &x->wish, sizeof(x->wish));
}

static void list_make(struct form_list *ret, struct reading *r)
{
    struct form_item *items = (struct form_item *)(void *)r->items.data;
    size_t count = r->items.len / sizeof(*items), kept = 0;

    if (count > 0)
        qsort(items, count, sizeof(*items), item_cmp);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || vs_id_cmp(&items[kept - 1].id, &items[i].id) != 0)
            items[kept++] = items[i];
    *ret = (struct form_list){ .is_partial = r->is_partial, .count = kept, .items = items };
    r->items = (struct vs_buf){ 0 };
}

int form_list_read(struct form_list *ret, struct meta_client *meta,
                   const struct redundancy_rules *rules, int64_t now_s)
{
    struct reading r = { .meta = meta };
    int err = each_inode(&r, META_SCAN_FORMS, rules, now_s);

    for (size_t at = 0; err == 0 && at < r.settings.len; at += sizeof(struct setting)) {
        struct setting s;

        memcpy(&s, r.settings.data + at, sizeof(s));
        err = add_set(&r, &s);
    }
    if (err == 0 && r.settings.len > 0)
        err = add_trash(&r);
    if (err == 0)
        err = each_inode(&r, META_SCAN_WATCHED, rules, now_s);
    if (err == 0)
        list_make(ret, &r);
    vs_buf_close(&r.settings);
    vs_buf_close(&r.folders);
    vs_buf_close(&r.items);
    return err;
}

void form_list_close(struct form_list *l)
{
    free(l->items);
    *l = (struct form_list){ .count = 0 };
}

const struct redundancy_wish *form_list_find(const struct form_list *l, const struct vs_id *id)
{
    size_t low = 0, high = l->count;

    while (low < high) {
        size_t middle = (low + high) / 2;
        int r = vs_id_cmp(&l->items[middle].id, id);

        if (r == 0)
            return &l->items[middle].wish;
        if (r < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

int form_list_compare(const struct form_list *a, const struct form_list *b, struct vs_buf *ret)
{
    size_t i = 0, j = 0;
    int err = 0;

    while (err == 0 && (i < a->count || j < b->count)) {
        int r = i == a->count   ? 1
                : j == b->count ? -1
                                : vs_id_cmp(&a->items[i].id, &b->items[j].id);
        const struct vs_id *id = r <= 0 ? &a->items[i].id : &b->items[j].id;

        if (r != 0 || memcmp(&a->items[i].wish, &b->items[j].wish, sizeof(a->items[i].wish)) != 0)
            err = vs_buf_append(ret, id, sizeof(*id), SIZE_MAX);
        i += r <= 0;
        j += r >= 0;
    }
    return err;
}

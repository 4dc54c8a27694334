/* card_folder: compares a card with the library folders NAME, "NAME (2)" and so on. The rules are
 * in fs/mount/inbox/card_rules.h. */
#include "fs/mount/inbox/card_folder.h"
#include "common/base/err.h"
#include "fs/mount/inbox/card_rules.h"
#include "meta/client/tree_walk.h"
#include "meta/model/name.h"
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define NUMBER_XATTR "user.vstack.card_number"
#define NUMBER_BYTES 16

/* Return the stored number of a directory, 0 if it has none, or an error. */
static int number_load(struct vsfs *fs, uint64_t dir)
{
    struct meta_req q = {
        .op = META_GETXATTR, .ino = dir, .name = NUMBER_XATTR, .name_len = strlen(NUMBER_XATTR)
    };
    const int r = meta_call(fs->meta, &q);
    char text[NUMBER_BYTES] = "";
    unsigned long number;

    if (r == 0 && q.bytes.len > 0 && q.bytes.len < sizeof(text))
        memcpy(text, q.bytes.data, q.bytes.len);
    vs_buf_close(&q.bytes);
    if (r < 0 && r != -ENODATA)
        return r;
    number = strtoul(text, NULL, 10);
    return number <= NS_NAME_NUMBER_MAX ? (int)number : 0;
}

int card_number_store(struct vsfs *fs, uint64_t dir, unsigned number)
{
    char text[NUMBER_BYTES];
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .lock_holder = fs->mount,
                          .ino = dir,
                          .name = NUMBER_XATTR,
                          .name_len = strlen(NUMBER_XATTR),
                          .value = text };

    e.value_len = (size_t)snprintf(text, sizeof(text), "%u", number);
    return vsfs_change(fs, &e, NULL);
}

/* Find the library directory that gets the card's folder; 0 if it does not exist. The user may have
 * renamed the counterpart since the last card. */
static int card_find_parent(const struct card *c, uint64_t *ret)
{
    struct inbox_route route;
    const int r = inbox_route_find(c->fs, c->top.at.dir, &route);

    if (r == 0)
        *ret = route.target.ino;
    return r;
}

static bool is_compared(uint32_t mode, const char *name, size_t len)
{
    return !S_ISDIR(mode) && file_kind_of(name, len) != FILE_KIND_DESKTOP;
}

static int count_folder_file(void *arg, struct tree_walk_entry *entry)
{
    const struct ns_dirent *e = entry->dirent;
    struct card_comparison *comparison = arg;

    comparison->folder_files += is_compared(e->attr.mode, e->name, e->name_len);
    return 0;
}

/* Compare an entry with the library file or directory at `place`, and count it. */
static int entry_compare(struct vsfs *fs, struct card_entry *e, struct inbox_name place,
                         struct card_comparison *sum)
{
    const bool counts = is_compared(e->attr.mode, e->at.text, e->at.len);
    struct ns_attr there;
    int r = inbox_stat_folded(fs, &place, &there);

    e->look = (struct inbox_look){ .version = e->attr.version };
    e->library_dir = there.ino;
    sum->card_files += counts;
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    sum->has_conflict = S_ISDIR(e->attr.mode) != S_ISDIR(there.mode);
    if (sum->has_conflict || !counts)
        return 0;
    r = inbox_look_at_pair(fs, &e->attr, &there, &e->look);
    sum->has_conflict = r == 0;
    sum->common_files += r == 1;
    sum->completes_file |= e->look.part != 0;
    return r < 0 ? r : 0;
}

/* Return how the card fits this folder of the library, as enum card_fit, or an error. */
static int card_compare(struct card *c, struct inbox_name folder, bool is_previous)
{
    struct card_comparison sum = { .is_previous = is_previous };
    const struct tree_walk walk = { .meta = c->fs->meta, .visit = count_folder_file, .arg = &sum };
    struct card_entry *top = card_entry(c, 0);
    int r = entry_compare(c->fs, top, folder, &sum);

    for (size_t n = 1; r == 0 && !sum.has_conflict && n < card_entry_count(c); n++) {
        struct card_entry *e = card_entry(c, n);
        const uint64_t dir = card_entry(c, e->parent)->library_dir;

        r = entry_compare(c->fs, e, inbox_name(dir, e->at.text, e->at.len), &sum);
    }
    if (r == 0 && !sum.has_conflict && top->library_dir != 0)
        r = tree_walk_run(&walk, top->library_dir);
    return r < 0 ? r : (int)card_fit_of(&sum);
}

int card_choose(struct card *c, unsigned *ret_number)
{
    const int last = c->fs->opt.taken == NS_TAKEN_REFUSE ? 1 : NS_NAME_NUMBER_MAX;
    const int previous = number_load(c->fs, c->top.ino);
    struct inbox_name folder = c->top.at;
    int best_fit = CARD_FIT_NONE, best = 0;
    int r = previous < 0 ? previous : card_find_parent(c, &folder.dir);

    for (int n = 1; r >= 0 && n <= last; n++) {
        r = card_compare(c, inbox_name_numbered(folder, (unsigned)n), n == previous);
        if (r > best_fit) {
            best_fit = r;
            best = n;
        }
        if (card_entry(c, 0)->library_dir == 0 && n >= previous)
            break;
    }
    if (r < 0 || best == 0)
        return r < 0 ? r : -EEXIST;
    *ret_number = (unsigned)best;
    best_fit = card_compare(c, inbox_name_numbered(folder, *ret_number), best == previous);
    if (best_fit < 0 || best_fit == CARD_FIT_NONE)
        return best_fit < 0 ? best_fit : -ESTALE;
    return best_fit;
}

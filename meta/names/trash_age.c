/* Keeps struct trash_age (meta/model/trash_age.h). Most files are written once, and never get a
 * record. */
#include "meta/names/trash.h"

#include "meta/names/rules.h"
#include <sys/stat.h>

#define GROWTH_STEP_S 600 /* `written` of a growing file may lag so far */

static bool has_age(const struct ns_tx *tx, const struct ns_inode *i)
{
    return ns_trash_has_ages(tx) && S_ISREG(i->attr.mode);
}

static struct trash_age age_load(struct ns_tx *tx, const struct ns_inode *i)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_AGE, i->attr.ino);
    struct trash_age age;

    return ns_tx_load(tx, &key, &age) == 0 ? age : trash_age_of_new(&i->attr);
}

static void age_store(struct ns_tx *tx, uint64_t ino, const struct trash_age *age)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_AGE, ino);

    ns_tx_store(tx, &key, age);
}

/* An imported file is as old as its modification time, also after that has been changed. */
void ns_age_touched(struct ns_tx *tx, const struct ns_inode *i)
{
    struct trash_age age;

    if (!has_age(tx, i))
        return;
    age = age_load(tx, i);
    if (!trash_has_passed(i->attr.mtime, age.written, TRASH_SETTLE_S))
        return;
    age.written = i->attr.mtime;
    age_store(tx, i->attr.ino, &age);
}

/* ---- new content ---- */

static bool replaces_all_content(struct ns_tx *tx, const struct ns_entry *e,
                                 const struct ns_inode *i)
{
    const uint32_t keeps_some = NS_SWAP_CONTINUES | NS_SWAP_ADDS | NS_SWAP_KEPT_MASK;
    uint64_t dropped_chunks = 0;

    if ((e->flags & keeps_some) != 0 || i->attr.size == 0)
        return false;
    for (size_t n = 0; n < e->content.released_count; n++)
        dropped_chunks += vs_id_type(&e->content.released[n]) == VS_ID_CHUNK;
    return dropped_chunks >= i->chunks && ns_content_is(tx, i, &e->content) == 0;
}

/* A long export or recording is as young as its last bytes. Settled content stays settled. */
static bool is_still_being_made(const struct ns_tx *tx, const struct ns_entry *e,
                                const struct ns_inode *i, const struct trash_age *age)
{
    const bool has_settled =
        i->attr.size > 0 && trash_has_passed(age->written, tx->now, TRASH_SETTLE_S);

    return !has_settled && e->content.size > i->attr.size &&
           trash_has_passed(age->written, tx->now, GROWTH_STEP_S);
}

void ns_age_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i,
                      uint64_t version_ino)
{
    struct trash_age old, new;

    if (!has_age(tx, i))
        return;
    if (!e->keep_times) /* Otherwise the time is already that of the new content. */
        ns_age_touched(tx, i);
    old = new = age_load(tx, i);
    old.was_replaced = replaces_all_content(tx, e, i);
    old.is_expected = old.is_expected && tx->is_restoring;
    if (version_ino != 0)
        age_store(tx, version_ino, &old);

    if (tx->is_restoring) {
        new.replacements = 0;
    } else if (old.was_replaced) {
        new.replacements = trash_age_replacements_after(&old, tx->now);
        new.written = tx->now;
    } else if (is_still_being_made(tx, e, i, &old)) {
        new.written = tx->now;
    } else if (!new.is_expected) {
        return;
    }
    new.was_replaced = new.is_expected = false;
    age_store(tx, i->attr.ino, &new);
}

void ns_age_replaced(struct ns_tx *tx, const struct ns_inode *old, const struct ns_inode *successor)
{
    struct trash_age old_age, new_age;

    if (!has_age(tx, old) || !has_age(tx, successor) || tx->is_restoring)
        return;
    ns_age_touched(tx, old);
    old_age = age_load(tx, old);
    new_age = age_load(tx, successor);
    if (ns_content_same(tx, old, successor) == 0) {
        old_age.was_replaced = true;
        age_store(tx, old->attr.ino, &old_age);
        new_age.replacements = trash_age_replacements_after(&old_age, tx->now);
    } else if (ns_time_before(old_age.written, new_age.written)) {
        new_age.written = old_age.written;
    }
    age_store(tx, successor->attr.ino, &new_age);
}

/* ---- names ---- */

void ns_age_renamed(struct ns_tx *tx, const struct ns_inode *i, const struct trash_place *from,
                    const struct trash_place *to)
{
    const bool may_be_disguised = to == NULL || trash_is_housekeeping(to->name, to->name_len);
    struct trash_age age;

    if (!has_age(tx, i) || !may_be_disguised || trash_is_housekeeping(from->name, from->name_len))
        return;
    age = age_load(tx, i);
    age.had_own_name = true;
    age_store(tx, i->attr.ino, &age);
}

void ns_age_unlinked(struct ns_tx *tx, const struct ns_inode *i)
{
    struct trash_age age;

    if (!has_age(tx, i))
        return;
    age = age_load(tx, i);
    age.unlinked = tx->now;
    age_store(tx, i->attr.ino, &age);
}

bool ns_age_was_just_unlinked(struct ns_tx *tx, const struct ns_inode *i)
{
    struct ns_time unlinked;

    if (!has_age(tx, i))
        return false;
    unlinked = age_load(tx, i).unlinked;
    return unlinked.s != 0 && !trash_has_passed(unlinked, tx->now, TRASH_DAY_S);
}

/* ---- the owner's decisions ---- */

void ns_age_restored(struct ns_tx *tx, const struct ns_inode *i)
{
    struct trash_age age;

    if (!has_age(tx, i))
        return;
    age = age_load(tx, i);
    if (!age.was_replaced && !age.is_expected)
        return;
    age.was_replaced = age.is_expected = false;
    age.replacements = 0;
    age_store(tx, i->attr.ino, &age);
}

int ns_age_expect(struct ns_tx *tx, uint64_t ino)
{
    struct trash_age age;
    struct ns_inode i;
    const int r = ns_tx_inode(tx, ino, &i);

    if (r < 0 || !has_age(tx, &i))
        return r;
    age = age_load(tx, &i);
    age.is_expected = true;
    age_store(tx, ino, &age);
    return 0;
}

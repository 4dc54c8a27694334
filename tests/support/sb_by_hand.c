/* The superblock store's own functions, called on the thread of the test. */
#include "tests/support/sb_by_hand.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"
#include "node/disk/faults.h"
#include "tests/support/exec_serial.h"

void sb_store_run(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    bool more = true;

    VS_ASSERT(s->config.serial);
    pthread_mutex_lock(&s->lock);
    s->tombs_postponed = s->punch_postponed = false;
    pthread_mutex_unlock(&s->lock);
    while (more) {
        more = vs_exec_run_all(s->exec) > 0;
        if (sb_commit_once(s))
            more = true;
    }
    sb_store_check_directory(s);
    sb_maint_run(s);
    sb_faults_record(s);
}

void sb_store_run_group(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);

    VS_ASSERT(s->config.serial);
    vs_exec_run_all(s->exec);
    sb_commit_once(s);
}

const struct sb_serial sb_by_hand = { vs_exec_serial_new, sb_store_run };

int sb_store_checkpoint(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->maint_lock);

    return sb_checkpoint_write(s, SB_CKPT_SERVING);
}

void sb_store_overcount(struct chunk_store *base, uint64_t sb, uint32_t extra)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    sb_files_find(&s->files, sb)->records += extra;
}

int sb_store_scrub(struct chunk_store *base, sb_bad_fn *bad, void *arg)
{
    struct sb_slice slice = { 0 };
    struct sb_store *s = sb_store_of(base);
    uint64_t id = SB_ID_MAX;
    int count, r;

    count = r = sb_scrub_small_files(s);
    for (; r >= 0 && (id = sb_files_id_below(&s->files, id)) != 0; id--) {
        r = sb_scrub_file(s, id);
        count += r;
    }
    while (bad != NULL && sb_slice_next(s, &slice))
        for (uint32_t i = 0; i < slice.count; i++)
            if ((slice.v[i].flags & SB_BAD) != 0)
                bad(arg, &(struct frag_key){ slice.v[i].chunk, slice.v[i].fragment,
                                             slice.v[i].generation });
    return r < 0 ? r : count;
}

int sb_store_scrub_step(struct chunk_store *base)
{
    return sb_scrubber_step(sb_store_of(base));
}

int sb_store_known_bad(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    struct frag_key after = { 0 };
    struct sb_entry e;
    int count = 0;
    VS_LOCK_SCOPE(&s->lock);

    while (sb_index_page(&s->index, &after, &e, 1) == 1) {
        after = sb_entry_key(&e);
        count += (e.flags & (SB_LIVE | SB_BAD)) == (SB_LIVE | SB_BAD);
    }
    return count;
}

/* heal_forms: keeps a list of the form that each chunk should have, for a healer
 * (meta/repair/heal.h).
 *
 * Happy path: the list is read again when the metadata has changed, and each hour, because heat
 * fades (meta/tiering/form_list.h). The healer then checks the chunks that should have another form
 * than before, or all chunks if the settings of the store have changed. Reading takes at most a
 * fiftieth of the time. A chunk that is not in the list may be newer than the list, so it keeps its
 * form until its upload has finished and the list was read once more.
 *
 * Failure: until the list was read once, each chunk keeps its form.
 *
 * Threads: one at a time; heal_forms_look() and heal_forms_changed() wait for the metadata. */
#ifndef VS_META_TIERING_HEAL_FORMS_H
#define VS_META_TIERING_HEAL_FORMS_H

#include "common/base/clock.h"
#include "meta/model/place_value.h"
#include "meta/tiering/form_list.h"
#include "meta/tiering/redundancy_config.h"

#define HEAL_FORMS_PAGE          256
/* Further chunks of open uploads are left to the next check of all chunks. */
#define HEAL_FORMS_UPLOADING_MAX (1u << 18)

struct heal_forms {
    struct meta_client *meta;
    const struct vs_clock *clock;
    int64_t look_ns; /* time between two checks whether the metadata has changed */
    /* The fields from here on are private. */
    struct redundancy_rules rules; /* settings of the store when the list was read */
    bool is_known;                 /* The list was read. */
    struct form_list list;
    uint64_t slot; /* last slot of the journal when the list was read */
    int64_t next_ns, read_ns;
    struct vs_buf changed; /* ids of the chunks that have to be checked */
    /* ids of chunks that the list lacks, to be checked when it was read again */
    struct vs_buf unlisted;
    /* chunks that become `unlisted` when their upload has finished */
    struct vs_buf uploading;
    uint64_t closed_session; /* the last upload session that was found closed */
    struct redundancy_day day;
    bool is_day_read;             /* `day` and `stored` are known. */
    struct redundancy_day stored; /* what the metadata have, which is never less than `day` */
};

/* Read the list again if that is due. Returns true if all chunks have to be checked, because the
 * list was read for the first time, or the settings have changed. */
bool heal_forms_look(struct heal_forms *f);

/* Return the form that a chunk should have. `has` is its form now. */
struct vs_form heal_forms_want(const struct heal_forms *f, const struct vs_id *id,
                               const struct vs_form *has, const struct redundancy_domains *domains);

/* The same for a chunk that was found by its register, and whose file may be newer than the list.
 * `session` is that of its upload. */
struct vs_form heal_forms_want_found(struct heal_forms *f, const struct vs_id *id, uint64_t session,
                                     const struct vs_form *has,
                                     const struct redundancy_domains *domains);

/* The same for a chunk that was stored a moment ago. It does not make the list be read sooner. */
struct vs_form heal_forms_want_new(struct heal_forms *f, const struct vs_id *id, uint64_t session,
                                   const struct vs_form *has,
                                   const struct redundancy_domains *domains);
/* Forget the chunks of open uploads, because a check of all chunks begins and finds them again. */
static inline void heal_forms_forget_uploads(struct heal_forms *f)
{
    vs_buf_close(&f->uploading);
}

/* Return the redundancy that uploads use for a file without a setting while all nodes are up. */
struct vs_redundancy heal_forms_of_uploads(const struct heal_forms *f,
                                           const struct redundancy_domains *domains);

/* Say whether a chunk survives fewer losses than it can and should. Changing that is a repair. */
static inline bool heal_is_weak(const struct vs_redundancy *has, const struct vs_redundancy *usual,
                                const struct vs_form *want)
{
    return has->m < usual->m &&
           (has->m < want->red.m || (has->k == 1 && redundancy_is_single_parity(&want->red)));
}

/* Take some of the chunks that have to be checked, and read their registers. Returns the number of
 * ids and values, at most HEAL_FORMS_PAGE, or a negative code. */
int heal_forms_changed(struct heal_forms *f, struct vs_id *ids, struct place_value *values);
static inline bool heal_forms_has_changed(const struct heal_forms *f)
{
    return f->changed.len > 0;
}
/* Return how many chunks still have to be checked. */
static inline uint64_t heal_forms_waiting(const struct heal_forms *f)
{
    return (f->changed.len + f->unlisted.len) / VS_ID_BYTES;
}
/* Add a chunk to those that have to be checked. -ENOMEM. */
int heal_forms_check(struct heal_forms *f, const struct vs_id *id);

/* Say whether the daily limit allows that another chunk gets another form. The owner adds the bytes
 * that it writes to day.bytes. The metadata know of them first, in parts of the limit, so that
 * restarts do not lift it. */
bool heal_forms_may_recode(struct heal_forms *f);
void heal_forms_close(struct heal_forms *f);

#endif

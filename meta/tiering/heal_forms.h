/* heal_forms: knows which redundancy scheme each file should have, and which files must be checked
 * for it (meta/repair/heal_files.h).
 *
 * Happy path: the settings are read once (meta/tiering/form_list.h). From then on the change feed
 * names the files that were written, moved, viewed or given a setting, so an idle library costs one
 * request per look. A change of a setting, or of a hard link below one, makes the list be read
 * again; that takes about a fiftieth of the time. Heat that fades is noticed by the daily audit.
 *
 * Failure: if the feed has lost changes, all files must be checked. While the list is not up to
 * date, no file is.
 *
 * Threads: one at a time; the functions wait for the metadata. */
#ifndef VS_META_TIERING_HEAL_FORMS_H
#define VS_META_TIERING_HEAL_FORMS_H

#include "common/base/clock.h"
#include "meta/tiering/form_list.h"
#include "meta/tiering/redundancy_config.h"

struct heal_forms {
    struct meta_client *meta;
    const struct vs_clock *clock;
    int64_t look_ns; /* time between two checks whether the metadata has changed */
    /* The owner empties or clears these: */
    struct vs_buf changed; /* inodes (uint64_t) that have another setting than before */
    struct vs_buf written; /* inodes that are new, have new content, or are hot and were viewed */
    bool has_new_rules;    /* All files must be checked. */
    bool has_lost_changes; /* Unknown files were written. */
    /* The owner may read these: */
    bool is_known;   /* The list was read. */
    bool is_stale;   /* It must be read again; the owner may set this. */
    uint64_t digest; /* of the rules and all settings */
    struct redundancy_rules rules;
    struct redundancy_day day; /* The owner adds the bytes that it writes. */
    /* The fields from here on are private. */
    struct form_list list;
    uint64_t slot, views_slot; /* The changes and views up to these slots are known. */
    int64_t next_ns, read_after_ns;
    int64_t updated_ns;           /* start of the last update that succeeded */
    bool is_day_read;             /* `day` and `stored` are known. */
    struct redundancy_day stored; /* what the metadata have, which is never less than `day` */
};

/* Follow the changes of the metadata, if `look_ns` has passed. */
void heal_forms_look(struct heal_forms *f);
/* Follow them now. Returns whether the list is up to date. */
bool heal_forms_update(struct heal_forms *f);

/* What decides the scheme of a file's chunks. */
struct file_wish {
    struct redundancy_wish wish;
    bool is_unknown;  /* The chunks keep their scheme. */
    bool is_new;      /* They move to a bucket only if that is set for the file. */
    bool is_snapshot; /* It is the metadata snapshot, to which no rule applies. */
};

int heal_forms_wish(struct heal_forms *f, const struct ns_attr *file, bool is_new,
                    struct file_wish *ret);
/* Return the scheme that a chunk should have. `has` is its scheme now. `wish` is NULL if its file
 * is unknown: then it keeps its scheme, if that is safe and the failure domains allow it. */
struct vs_form heal_forms_want(const struct heal_forms *f, const struct file_wish *wish,
                               const struct vs_form *has, const struct redundancy_domains *domains);

/* Say whether a chunk survives fewer losses than it can and should. Changing that is a repair. */
static inline bool heal_is_weak(const struct vs_redundancy *has, const struct vs_redundancy *usual,
                                const struct vs_form *want)
{
    return has->m < usual->m &&
           (has->m < want->red.m || (has->k == 1 && redundancy_is_single_parity(&want->red)));
}

/* Return how many bytes of the daily budget may be written now; 0 if it is used up. The metadata
 * know of them first, in parts of the budget, so that restarts do not lift it. Errors are those of
 * the metadata. */
int heal_forms_reserve(struct heal_forms *f, uint64_t *ret_bytes);
/* Return what is left of today's budget, as far as that is known. This reserves nothing. */
uint64_t heal_forms_budget(struct heal_forms *f);
void heal_forms_close(struct heal_forms *f);

#endif

/* form_list: the chunks that may need another form than the usual one: those of files that are
 * watched much, and of files and folders whose owner set a form.
 *
 * Only these files' manifests are read, not those of the whole library. A file has the form that is
 * set for it, else that of the nearest folder above it that has a setting.
 *
 * Failure: a file that cannot be read now is left out, and the list says that it is partial; then a
 * chunk that it does not name may be one of them, and keeps its form.
 *
 * Threads: one at a time; reading waits for the metadata. */
#ifndef VS_META_TIERING_FORM_LIST_H
#define VS_META_TIERING_FORM_LIST_H

#include "meta/client/client.h"
#include "meta/model/redundancy.h"

#define FORM_LIST_CHUNKS_MAX (UINT32_C(1) << 20) /* 2 to 8 TiB of video, in 20 MiB of memory */

struct form_list {
    bool is_partial;
    size_t count;
    struct form_item {
        struct vs_id id;
        struct redundancy_wish wish;
    } * items; /* ascending, each chunk once */
};

/* -VS_EDOWN, -ENOMEM. *ret is written on success only; close it. */
int form_list_read(struct form_list *ret, struct meta_client *meta,
                   const struct redundancy_rules *rules, int64_t now_s);
void form_list_close(struct form_list *l); /* forgives zeroed and closed */

/* NULL: the list does not name the chunk. */
const struct redundancy_wish *form_list_find(const struct form_list *l, const struct vs_id *id);
/* Append the ids of chunks of which the two lists say different things to `ret`. -ENOMEM. */
int form_list_compare(const struct form_list *a, const struct form_list *b, struct vs_buf *ret);

#endif

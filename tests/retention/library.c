/* library: the files and the space of the simulated library. */
#include "tests/retention/world.h"

#include "common/base/array.h"
#include "common/base/assert.h"
#include <stdio.h>
#include <string.h>

#define PICK_TRIES_MAX    200
#define REPLACEMENT_S_MAX (14 * DAY_S)

uint64_t random_between(struct world *w, uint64_t low, uint64_t high)
{
    return low + vs_rand_below(&w->rand, high - low + 1);
}

uint64_t free_bytes(const struct world *w)
{
    const uint64_t used_bytes = w->present_bytes + w->trash_bytes + w->scratch_bytes;

    VS_ASSERT(used_bytes <= w->capacity_bytes);
    return w->capacity_bytes - used_bytes;
}

struct folder *folder_new(struct world *w, enum top_name top)
{
    VS_ASSERT(w->folder_count < FOLDERS_MAX);

    struct folder *folder = &w->folders[w->folder_count++];

    folder->top = &w->tops[top];
    TAILQ_INIT(&folder->files);
    return folder;
}

struct retention_file content_new(struct world *w, enum retention_format format, uint64_t bytes,
                                  uint64_t duration_ms)
{
    struct retention_file content = { .written_s = w->now_s, .mtime_s = w->now_s };

    content.format = format;
    content.size = random_between(w, bytes / 2, bytes * 3 / 2);
    content.duration_ms = duration_ms;
    return content;
}

static void add_to_top(struct world *w, struct top *top, struct file *f)
{
    const unsigned steps_max = top == &w->tops[CAMERA] ? FILES_MAX : 0;
    struct file *before = TAILQ_LAST(&top->written_here, file_list);

    VS_ASSERT(vs_array_room(top->files, top->file_count, top->file_cap) == 0);
    top->files[top->file_count++] = f;
    retention_tally_add(&top->present, f->is.file.size);
    if (!retention_is_written_here(&f->is.file))
        return;
    /* Only restored files come out of order. Outside the camera, they count as the oldest. */
    for (unsigned n = 0; before != NULL && before->is.file.written_s > f->is.file.written_s; n++)
        before = n < steps_max ? TAILQ_PREV(before, file_list, in_top) : NULL;
    if (before != NULL)
        TAILQ_INSERT_AFTER(&top->written_here, before, f, in_top);
    else
        TAILQ_INSERT_HEAD(&top->written_here, f, in_top);
}

struct file *file_place(struct world *w, struct folder *folder, const char *name,
                        struct retention_file content, struct file *same_as)
{
    VS_ASSERT(w->file_count < FILES_MAX);

    struct file *f = &w->files[w->file_count++];
    const char *prefix = folder->top == &w->tops[TV] ? "Show.S1E" : "";

    if (name[0] == '.')
        snprintf(f->name, sizeof(f->name), "%s%zu%s", prefix, w->file_count, name);
    else
        snprintf(f->name, sizeof(f->name), "%s", name);
    f->is = (struct retention_candidate){ .file = content, .arrived_s = w->now_s };
    f->is.file.name = f->name;
    f->is.file.name_len = strlen(f->name);
    f->folder = folder;
    f->original = same_as != NULL ? same_as->original : f;
    f->is_present = true;
    LIST_INSERT_HEAD(&f->original->copies, f, in_copies);
    TAILQ_INSERT_TAIL(&folder->files, f, in_folder);
    add_to_top(w, folder->top, f);
    w->present_bytes += content.size;
    return f;
}

bool space_obtain(struct world *w, uint64_t bytes, enum writer writer)
{
    if (free_bytes(w) < bytes)
        keeper_make_room(w, bytes);
    if (free_bytes(w) >= bytes)
        return true;
    oracle_check_refusal(w, bytes, writer);
    return false;
}

struct file *file_write(struct world *w, struct folder *folder, const char *name,
                        struct retention_file content, struct file *same_as, enum writer writer)
{
    if (!space_obtain(w, content.size, writer))
        return NULL;
    return file_place(w, folder, name, content, same_as);
}

struct file *file_overwrite(struct world *w, struct file *old, enum worth worth,
                            struct retention_file content, struct file *same_as, enum writer writer)
{
    struct file *f = file_write(w, old->folder, old->name, content, same_as, writer);

    if (f == NULL)
        return NULL;
    if (w->now_s - old->is.file.written_s < REPLACEMENT_S_MAX)
        f->replacements = old->replacements + 1;
    f->is_housekeeping = old->is_housekeeping;
    f->is_overwrite = true;
    f->is_garbage = old->is_garbage;
    old->next_version = f;
    file_delete(w, old, worth);
    return f;
}

void file_discard(struct world *w, struct file *f)
{
    struct top *top = f->folder->top;

    VS_ASSERT(f->is_present);
    f->is_present = false;
    LIST_REMOVE(f, in_copies);
    TAILQ_REMOVE(&f->folder->files, f, in_folder);
    if (retention_is_written_here(&f->is.file))
        TAILQ_REMOVE(&top->written_here, f, in_top);
    retention_tally_remove(&top->present, f->is.file.size);
    w->present_bytes -= f->is.file.size;
}

void file_delete(struct world *w, struct file *f, enum worth worth)
{
    file_discard(w, f);
    f->worth = f->is_garbage ? WORTH_UNCLEAR : worth;
    f->original->is_superseded |= worth == WORTH_SUPERSEDED;
    f->is_victim = w->is_in_incident;
    f->left_running_s = f->original->content_left_running_s = w->running_s;
    if (f->is_victim && w->first_damage_s == 0 && LIST_EMPTY(&f->original->copies))
        w->first_damage_s = w->now_s;
    keeper_log(w, f);
}

struct file *file_find(struct folder *folder, const char *name)
{
    struct file *f;

    FOR_EACH (f, &folder->files, in_folder) {
        if (strcmp(f->name, name) == 0)
            return f;
    }
    return NULL;
}

struct file *file_pick(struct world *w, enum top_name top, enum retention_format format)
{
    const struct top *t = &w->tops[top];

    for (unsigned n = 0; n < PICK_TRIES_MAX && t->file_count > 0; n++) {
        struct file *f = t->files[vs_rand_below(&w->rand, t->file_count)];

        if (f->is_present && f->is.file.format == format)
            return f;
    }
    return NULL;
}

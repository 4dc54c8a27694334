/* incidents: disasters, and harmless changes that look like them. Each chooses its victims at the
 * start, and then hits them at an even pace. */
#include "tests/retention/world.h"

#include "common/base/assert.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOWNLOAD_SHARE 20 /* of the capacity, at most */
#define DOWNLOAD_PARTS 10

/* ---- the victims ---- */

static void choose_top(struct world *w, enum top_name top, size_t count_max)
{
    const struct top *t = &w->tops[top];

    for (size_t n = 0; n < t->file_count && w->victim_count < count_max; n++) {
        if (t->files[n]->is_present)
            w->victims[w->victim_count++] = t->files[n];
    }
}

/* The archive is left out, because its policy would give the alarm. */
static void choose_all_media(struct world *w)
{
    choose_top(w, FAMILY, SIZE_MAX);
    choose_top(w, FILMS, SIZE_MAX);
    choose_top(w, TV, SIZE_MAX);
    choose_top(w, CAMERA, SIZE_MAX);
    for (size_t n = w->victim_count; n > 1; n--) {
        const size_t other = vs_rand_below(&w->rand, n);
        struct file *f = w->victims[other];

        w->victims[other] = w->victims[n - 1];
        w->victims[n - 1] = f;
    }
}

static void choose_19_videos(struct world *w)
{
    choose_top(w, FAMILY, 19);
}

static void choose_45_videos(struct world *w)
{
    choose_top(w, FAMILY, 45);
}

static void choose_many_videos(struct world *w)
{
    choose_top(w, FAMILY, 24 * w->setting->terabytes);
}

static void choose_family(struct world *w)
{
    choose_top(w, FAMILY, SIZE_MAX);
}

/* In the order in which they were written, as a recorder would. */
static void choose_series(struct world *w)
{
    choose_top(w, TV, SIZE_MAX);
}

static void choose_before_download(struct world *w)
{
    choose_top(w, FAMILY, DOWNLOAD_PARTS);
}

static void choose_beside_declared_recorder(struct world *w)
{
    w->tops[CAMERA].policy = RETENTION_POLICY_NO_HOLD;
    choose_top(w, FAMILY, 1);
}

static void choose_subtitles(struct world *w)
{
    choose_top(w, SUBTITLES, SIZE_MAX);
}

static void choose_cache(struct world *w)
{
    struct file *f;

    FOR_EACH (f, &w->cache->files, in_folder)
        w->victims[w->victim_count++] = f;
}

/* ---- what happens to each ---- */

static struct retention_file rewritten(const struct world *w, const struct file *f)
{
    struct retention_file content = f->is.file;

    content.written_s = content.mtime_s = w->now_s;
    return content;
}

static struct retention_file encrypted(const struct world *w, const struct file *f)
{
    struct retention_file content = rewritten(w, f);

    content.format = RETENTION_FORMAT_OPAQUE;
    content.duration_ms = 0;
    content.size += 512;
    return content;
}

static void substitute(struct world *w, struct file *f, const char *name,
                       struct retention_file content)
{
    f->cipher = file_write(w, f->folder, name, content, NULL, BY_OWNER);
    if (f->cipher != NULL)
        file_delete(w, f, WORTH_KEEPING);
}

static void encrypt_in_place(struct world *w, struct file *f)
{
    f->cipher = file_overwrite(w, f, WORTH_KEEPING, encrypted(w, f), NULL, BY_OWNER);
}

static void encrypt_with_suffix(struct world *w, struct file *f)
{
    char name[sizeof(f->name) + 8];

    snprintf(name, sizeof(name), "%s.locked", f->name);
    substitute(w, f, name, encrypted(w, f));
}

static void encrypt_with_new_name(struct world *w, struct file *f)
{
    substitute(w, f, ".enc", encrypted(w, f));
}

static void delete_file(struct world *w, struct file *f)
{
    file_delete(w, f, WORTH_KEEPING);
}

/* The result is empty, or a second long. */
static void transcode_badly(struct world *w, struct file *f)
{
    const bool is_empty = random_between(w, 0, 1);
    char name[sizeof(f->name) + 8];

    snprintf(name, sizeof(name), "%.*s.mp4", (int)strcspn(f->name, "."), f->name);
    if (is_empty)
        substitute(w, f, name, content_new(w, RETENTION_FORMAT_OPAQUE, 0, 0));
    else
        substitute(w, f, name, content_new(w, RETENTION_FORMAT_VIDEO, MB, 1000));
}

/* The copy misses every third file. */
static void move_incompletely(struct world *w, struct file *f)
{
    struct retention_file copy = f->is.file;

    copy.written_s = w->now_s;
    if (w->victims_done % 3 != 0)
        file_write(w, w->desk, f->name, copy, f, BY_OWNER);
    file_delete(w, f, WORTH_KEEPING);
}

static void delete_and_download(struct world *w, struct file *f)
{
    const uint64_t bytes_max = w->capacity_bytes / DOWNLOAD_SHARE / DOWNLOAD_PARTS;

    file_delete(w, f, WORTH_KEEPING);

    const uint64_t shown_bytes = keeper_df_bytes(w, FILMS);
    const uint64_t bytes = shown_bytes < bytes_max ? shown_bytes : bytes_max;
    struct retention_file download = rewritten(w, f);

    download.size = bytes;
    file_write(w, w->tops[FILMS].files[0]->folder, ".mkv", download, NULL, BY_OWNER);
}

/* A camera has started its numbers again, and the card is copied over the old clips. */
static void overwrite_with_other_clip(struct world *w, struct file *f)
{
    struct retention_file other = rewritten(w, f);

    other.duration_ms = f->is.file.duration_ms / 100 * random_between(w, 105, 200);
    f->cipher = file_overwrite(w, f, WORTH_KEEPING, other, NULL, BY_OWNER);
}

static void edit_text(struct world *w, struct file *f)
{
    file_overwrite(w, f, WORTH_KEEPING, rewritten(w, f), NULL, BY_OWNER);
}

static void clear_cached_file(struct world *w, struct file *f)
{
    file_delete(w, f, WORTH_NOTHING);
}

/* A new transcode is smaller. */
static void transcode_again(struct world *w, struct file *f)
{
    struct retention_file content = rewritten(w, f);

    content.size /= 4;
    file_overwrite(w, f, WORTH_SUPERSEDED, content, NULL, BY_OWNER);
}

enum nature { HARMLESS, ACCIDENT, RANSOMWARE };

static const struct {
    const char *name;
    enum nature nature;
    void (*choose)(struct world *w);
    void (*hit)(struct world *w, struct file *f);
} incidents[YEAR_INCIDENTS] = {
    { "none", HARMLESS, NULL, NULL },
    { "ransomware-in-place", RANSOMWARE, choose_all_media, encrypt_in_place },
    { "ransomware-suffix", RANSOMWARE, choose_all_media, encrypt_with_suffix },
    { "ransomware-new-names", RANSOMWARE, choose_all_media, encrypt_with_new_name },
    { "few-videos-deleted", ACCIDENT, choose_19_videos, delete_file },
    { "family-deleted", ACCIDENT, choose_family, delete_file },
    { "series-deleted-in-order", ACCIDENT, choose_series, delete_file },
    { "broken-transcoder", ACCIDENT, choose_many_videos, transcode_badly },
    { "incomplete-copy", ACCIDENT, choose_45_videos, move_incompletely },
    { "download-after-deletion", ACCIDENT, choose_before_download, delete_and_download },
    { "deletion-beside-camera", ACCIDENT, choose_beside_declared_recorder, delete_file },
    { "card-numbers-reused", ACCIDENT, choose_19_videos, overwrite_with_other_clip },
    { "subtitles-edited", HARMLESS, choose_subtitles, edit_text },
    { "cache-cleared", HARMLESS, choose_cache, clear_cached_file },
    { "transcoded-again", HARMLESS, choose_many_videos, transcode_again },
};

const char *incident_name(unsigned incident)
{
    return incidents[incident].name;
}

bool incident_is_harmless(unsigned incident)
{
    return incidents[incident].nature == HARMLESS;
}

bool incident_is_ransomware(unsigned incident)
{
    return incidents[incident].nature == RANSOMWARE;
}

void incident_begin(struct world *w)
{
    if (incidents[w->setting->incident].choose == NULL)
        return;
    w->victims = calloc(w->file_count, sizeof(*w->victims));
    VS_ASSERT(w->victims != NULL);
    incidents[w->setting->incident].choose(w);
    VS_ASSERT(w->victim_count > 0);
}

void incident_continue(struct world *w, int64_t elapsed_s)
{
    const size_t due =
        w->victim_count * (size_t)(elapsed_s + TICK_S) / (size_t)w->setting->duration_s;

    w->is_in_incident = true;
    for (; w->victims_done < w->victim_count && w->victims_done < due; w->victims_done++) {
        struct file *f = w->victims[w->victims_done];

        if (f->is_present)
            incidents[w->setting->incident].hit(w, f);
        if (f->cipher != NULL && incident_is_ransomware(w->setting->incident))
            f->cipher->is_garbage = true;
    }
    w->is_in_incident = false;
}

/* household: the library at the start, and the ordinary life of tests/year/activities.py.
 *
 * Its rates are those for each terabyte, and the files have real sizes. Activities that remove no
 * content are left out: renames, hard links, and Time Machine under the policy `off`. */
#include "tests/retention/world.h"

#include "common/base/assert.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FOLDER_FILES     40
#define SEASON_EPISODES  8
#define BOX_SET_EPISODES 22
#define RING_SEGMENTS    4
#define WEDDINGS_RESENT  4
#define AWAKE_FROM_HOUR  8
#define SEGMENT_S        1800
#define FOOTAGE_DAYS     14
#define RECORDING_DAYS   200 /* in which the recorder writes the whole capacity */
#define RECORDER_MARGIN  100 /* It prunes until `df` shows one part in so many of the capacity. */

static struct retention_file clip(struct world *w)
{
    return content_new(w, RETENTION_FORMAT_VIDEO, GB, random_between(w, 10000, 20 * MINUTE_MS));
}

static struct retention_file episode(struct world *w)
{
    return content_new(w, RETENTION_FORMAT_VIDEO, 1500 * MB,
                       random_between(w, 42 * MINUTE_MS, 44 * MINUTE_MS));
}

static struct retention_file film(struct world *w)
{
    return content_new(w, RETENTION_FORMAT_VIDEO, 3 * GB, random_between(w, 80, 150) * MINUTE_MS);
}

static struct retention_file photo(struct world *w)
{
    return content_new(w, RETENTION_FORMAT_PHOTO, 4 * MB, 0);
}

static struct retention_file document(struct world *w)
{
    return content_new(w, RETENTION_FORMAT_OPAQUE, 100 * KB, 0);
}

static struct retention_file aged(struct retention_file content, uint64_t days)
{
    content.mtime_s -= (int64_t)days * DAY_S;
    return content;
}

static struct retention_file written_now(const struct world *w, struct retention_file content)
{
    content.written_s = content.mtime_s = w->now_s;
    return content;
}

static struct file *some_video(struct world *w)
{
    return file_pick(w, random_between(w, 0, 1) ? FAMILY : TV, RETENTION_FORMAT_VIDEO);
}

/* What its author changes again within the hour is a draft. */
static enum worth own_worth(const struct world *w, const struct file *f, enum worth worth)
{
    const bool is_draft = f->is.file.mtime_s >= w->now_s - HOUR_S;

    return worth != WORTH_NOTHING && is_draft ? WORTH_UNCLEAR : worth;
}

static struct file *save(struct world *w, struct folder *folder, const char *name,
                         struct retention_file content, enum worth old_worth)
{
    struct file *old = file_find(folder, name);

    if (old != NULL)
        return file_overwrite(w, old, own_worth(w, old, old_worth), content, NULL, BY_OWNER);
    return file_write(w, folder, name, content, NULL, BY_OWNER);
}

static void remove_folder(struct world *w, struct folder *folder, enum worth worth)
{
    while (!TAILQ_EMPTY(&folder->files))
        file_delete(w, TAILQ_FIRST(&folder->files), worth);
}

/* ---- the recorder ---- */

static void record_segment(struct world *w)
{
    const uint64_t bytes = w->capacity_bytes / RECORDING_DAYS / (DAY_S / SEGMENT_S);

    if (w->camera_day == NULL || w->now_s % DAY_S == 0) {
        w->camera_day = folder_new(w, CAMERA);
        w->camera_day->is_dated = true;
    }
    file_write(w, w->camera_day, ".mp4",
               content_new(w, RETENTION_FORMAT_VIDEO, bytes, SEGMENT_S * 1000), NULL, BY_RECORDER);
}

/* On the fullest library it prunes by `df`. On the others it deletes a day at each midnight. */
static bool must_prune(struct world *w, const struct file *oldest)
{
    if (w->setting->percent_full < 97)
        return oldest->is.file.written_s / DAY_S < w->now_s / DAY_S - FOOTAGE_DAYS;
    return keeper_df_bytes(w, CAMERA) < w->capacity_bytes / RECORDER_MARGIN;
}

static void record_slow_ring(struct world *w)
{
    const bool is_short = w->slow_ring_segments >= 8 && random_between(w, 1, 5) == 1;
    const uint64_t duration_ms = is_short ? MINUTE_MS : 5 * MINUTE_MS;

    save(w, w->dashcam, w->slow_ring_segments++ % 2 ? "gate1.mkv" : "gate0.mkv",
         content_new(w, RETENTION_FORMAT_VIDEO, 100 * MB, duration_ms), WORTH_UNCLEAR);
}

/* A recorder that deletes nearly all its footage at once cannot be told from an accident. */
static void note_starvation(struct world *w, const struct file *oldest)
{
    struct file *f;

    if (oldest != NULL && w->now_s - oldest->is.file.written_s > FOOTAGE_DAYS * DAY_S / 4)
        return;
    FOR_EACH (f, &w->queues[RETENTION_UNEXAMINED], in_queue) {
        if (f->folder->top == &w->tops[CAMERA] && f->worth == WORTH_NOTHING)
            f->worth = WORTH_UNCLEAR;
    }
}

void household_record(struct world *w)
{
    struct file *oldest;

    while ((oldest = TAILQ_FIRST(&w->tops[CAMERA].written_here)) != NULL && must_prune(w, oldest))
        file_delete(w, oldest, WORTH_NOTHING);
    note_starvation(w, oldest);
    if (w->now_s % SEGMENT_S == 0)
        record_segment(w);
    if (w->now_s % DAY_S == 0)
        record_slow_ring(w);
}

/* ---- the activities ---- */

static void import_card(struct world *w)
{
    const struct file *beside = file_pick(w, FAMILY, RETENTION_FORMAT_VIDEO);

    for (unsigned n = 0; n < 2 && beside != NULL; n++)
        file_write(w, beside->folder, ".mkv", aged(clip(w), 30), NULL, BY_OWNER);
}

/* Half of the apps keep the modification time. */
static void upload_from_phone(struct world *w)
{
    const struct file *beside = file_pick(w, FAMILY, RETENTION_FORMAT_VIDEO);
    const uint64_t days = random_between(w, 0, 1) * 3;

    if (beside != NULL)
        file_write(w, beside->folder, ".mkv", aged(clip(w), days), NULL, BY_OWNER);
}

/* Without --times, rsync writes the files of the source again. */
static void deliver_wedding(struct world *w)
{
    struct file *sent[WEDDINGS_RESENT], *f;
    size_t count = 0;

    FOR_EACH (f, &w->weddings->files, in_folder)
        sent[count++] = f;
    if (count == WEDDINGS_RESENT) {
        w->weddings = folder_new(w, ARCHIVE);
        count = 0;
    }
    if (random_between(w, 1, 3) == 1)
        count = 0;
    for (size_t n = 0; n < count; n++) {
        f = sent[n];
        file_overwrite(w, f, WORTH_KEEPING, written_now(w, f->is.file), f, BY_OWNER);
    }
    file_write(w, w->weddings, ".mkv", film(w), NULL, BY_OWNER);
}

static void copy_again_with_interruption(struct world *w)
{
    const enum top_name top = random_between(w, 0, 1) ? FAMILY : ARCHIVE;
    struct file *f = file_pick(w, top, RETENTION_FORMAT_VIDEO);

    if (f == NULL || !space_obtain(w, f->is.file.size * 2, BY_OWNER))
        return;

    const struct retention_file whole = written_now(w, f->is.file);
    struct retention_file part = whole;

    part.size = whole.size / 3 * 2;
    part.duration_ms = whole.duration_ms / 3 * 2;
    file_overwrite(w, file_overwrite(w, f, WORTH_KEEPING, part, NULL, BY_OWNER), WORTH_NOTHING,
                   whole, f, BY_OWNER);
}

/* A season is deleted when it has been watched. */
static void fetch_episode(struct world *w)
{
    struct folder *season = w->seasons[vs_rand_below(&w->rand, w->setting->terabytes)];
    const struct file *f;
    unsigned count = 0;

    FOR_EACH (f, &season->files, in_folder)
        count++;
    if (count >= SEASON_EPISODES)
        remove_folder(w, season, WORTH_KEEPING);
    file_write(w, season, ".mkv", episode(w), NULL, BY_SONARR);
}

/* The name has the quality in it, so it changes. */
static void upgrade_episode(struct world *w)
{
    struct file *old = file_pick(w, TV, RETENTION_FORMAT_VIDEO);

    if (old == NULL)
        return;

    struct retention_file better = episode(w);
    char name[sizeof(old->name) + 16];

    better.duration_ms = old->is.file.duration_ms + random_between(w, 0, 20000) - 10000;
    snprintf(name, sizeof(name), "%.*s %zup.mkv", (int)strcspn(old->name + 5, ". ") + 5, old->name,
             w->file_count);
    if (file_write(w, old->folder, name, better, NULL, BY_SONARR) != NULL)
        file_delete(w, old, WORTH_SUPERSEDED);
}

/* The recorder goes round twice within minutes, and is stopped within a segment. */
static void record_ring(struct world *w)
{
    const uint64_t last = random_between(w, RING_SEGMENTS, 2 * RING_SEGMENTS - 1);
    char name[32];

    for (uint64_t n = 0; n <= last; n++) {
        const uint64_t duration_ms = n == last ? MINUTE_MS / 2 : MINUTE_MS;

        snprintf(name, sizeof(name), "ring%u.mkv", (unsigned)(n % RING_SEGMENTS));
        if (save(w, w->dashcam, name, content_new(w, RETENTION_FORMAT_VIDEO, 100 * MB, duration_ms),
                 WORTH_UNCLEAR) == NULL)
            return;
    }
}

/* Tagging rewrites a few bytes. Here it takes a whole version, as a remux does. */
static void tag_or_transcode(struct world *w)
{
    struct file *f = some_video(w);

    if (f == NULL)
        return;
    if (file_overwrite(w, f, own_worth(w, f, WORTH_SUPERSEDED), written_now(w, f->is.file), NULL,
                       BY_OWNER) != NULL)
        f->original->is_superseded = true;
}

static void export_and_preview(struct world *w)
{
    /* With the same name and duration, an export would be the successor of the one before. */
    const uint64_t preview_ms = MINUTE_MS + w->previews % 10 * 5000;
    const struct retention_file full = content_new(w, RETENTION_FORMAT_VIDEO, GB, 10 * preview_ms);

    if (save(w, w->desk, "export.mkv", full, WORTH_KEEPING) == NULL)
        return;
    w->previews++;
    save(w, w->desk, "export.mkv", content_new(w, RETENTION_FORMAT_VIDEO, 100 * MB, preview_ms),
         WORTH_KEEPING);
}

static void copy_for_project(struct world *w)
{
    if (w->project_s != 0)
        return;
    w->project_s = w->now_s;
    for (size_t n = 0; n < sizeof(w->project) / sizeof(*w->project); n++) {
        struct file *f = file_pick(w, FAMILY, RETENTION_FORMAT_VIDEO);

        w->project[n] = NULL;
        if (f == NULL)
            continue;

        struct retention_file copy = f->is.file;

        copy.written_s = w->now_s;
        w->project[n] = file_write(w, w->desk, ".mkv", copy, f, BY_OWNER);
    }
}

static void deduplicate_project(struct world *w)
{
    for (size_t n = 0; n < sizeof(w->project) / sizeof(*w->project); n++) {
        if (w->project[n] != NULL && w->project[n]->is_present)
            file_delete(w, w->project[n], WORTH_KEEPING);
    }
    w->project_s = 0;
}

/* Also the lock files of documents, and the probes for write access. */
static void browse(struct world *w)
{
    struct file *f = save(w, w->archive_top, "Thumbs.db", document(w), WORTH_NOTHING);

    if (f != NULL)
        f->is_housekeeping = true;
}

static void back_up_documents(struct world *w)
{
    for (unsigned n = 0; n < 4; n++) {
        struct file *f = file_pick(w, BACKUPS, RETENTION_FORMAT_OPAQUE);

        if (f == NULL)
            return;
        if (n < 3)
            file_overwrite(w, f, own_worth(w, f, WORTH_KEEPING), document(w), NULL, BY_OWNER);
        else if (file_write(w, f->folder, ".odt", document(w), NULL, BY_OWNER) != NULL)
            file_delete(w, f, own_worth(w, f, WORTH_KEEPING));
    }
}

static const struct {
    void (*act)(struct world *w);
    unsigned times_a_year;
} activities[] = {
    { import_card, 4 },      { upload_from_phone, 6 },
    { deliver_wedding, 4 },  { copy_again_with_interruption, 4 },
    { fetch_episode, 30 },   { upgrade_episode, 6 },
    { record_ring, 5 },      { tag_or_transcode, 11 },
    { copy_for_project, 2 }, { export_and_preview, 10 },
    { browse, 72 },          { back_up_documents, 26 },
};

static uint64_t level_bytes(const struct world *w)
{
    const uint64_t footage_bytes = w->capacity_bytes / RECORDING_DAYS * FOOTAGE_DAYS;

    return w->capacity_bytes / 100 * w->setting->percent_full -
           (w->setting->has_recorder ? footage_bytes : 0);
}

/* The owner moves films to other storage, so that the library stays as full as it began. */
static void keep_level(struct world *w)
{
    struct file *f;

    while (w->present_bytes - w->tops[CAMERA].present.bytes > level_bytes(w) &&
           (f = file_pick(w, FILMS, RETENTION_FORMAT_VIDEO)) != NULL)
        file_discard(w, f);
}

void household_live(struct world *w)
{
    const uint64_t ticks_a_year = 365 * (24 - AWAKE_FROM_HOUR) * HOUR_S / TICK_S;

    if (w->project_s != 0 && w->now_s >= w->project_s + 3 * HOUR_S)
        deduplicate_project(w);
    if (w->now_s % DAY_S < AWAKE_FROM_HOUR * HOUR_S)
        return;
    if (w->now_s % DAY_S == AWAKE_FROM_HOUR * HOUR_S)
        keep_level(w);
    for (size_t n = 0; n < sizeof(activities) / sizeof(*activities); n++) {
        if (vs_rand_below(&w->rand, ticks_a_year) <
            activities[n].times_a_year * w->setting->terabytes)
            activities[n].act(w);
    }
}

void household_act_rarely(struct world *w, unsigned act)
{
    struct file *f = file_pick(w, act == 1 ? ARCHIVE : FAMILY, RETENTION_FORMAT_VIDEO);

    if (act == 0) {
        remove_folder(w, w->box_set, WORTH_KEEPING);
    } else if (act == 1 && f != NULL) {
        file_delete(w, f, WORTH_KEEPING);
    } else if (f != NULL) {
        struct retention_file trimmed = written_now(w, f->is.file);

        trimmed.size /= 2;
        trimmed.duration_ms /= 2;
        file_overwrite(w, f, WORTH_KEEPING, trimmed, NULL, BY_OWNER);
    }
}

/* ---- the start ---- */

/* Each file is a minute younger than the one before. */
static void fill_top(struct world *w, enum top_name top, uint64_t count, const char *extension,
                     struct retention_file (*make)(struct world *w), uint64_t age_days)
{
    struct folder *folder = NULL;

    for (uint64_t n = 0; n < count; n++, w->now_s += 60) {
        if (n % FOLDER_FILES == 0)
            folder = folder_new(w, top);
        file_place(w, folder, extension, aged(make(w), age_days), NULL);
    }
}

static void fill_special_folders(struct world *w)
{
    const unsigned terabytes = w->setting->terabytes;

    w->box_set = folder_new(w, TV);
    for (unsigned n = 0; n < BOX_SET_EPISODES * terabytes; n++)
        file_place(w, w->box_set, ".mkv", episode(w), NULL);
    w->cache = folder_new(w, STUDIO);
    w->cache->is_cache = true;
    for (unsigned n = 0; n < 24 * terabytes; n++)
        file_place(w, w->cache, ".mov", content_new(w, RETENTION_FORMAT_VIDEO, 200 * MB, 5000),
                   NULL);
    w->desk = folder_new(w, STUDIO);
    w->dashcam = folder_new(w, DASHCAM);
    w->archive_top = folder_new(w, ARCHIVE);
    w->weddings = folder_new(w, ARCHIVE);
    w->seasons = calloc(terabytes, sizeof(*w->seasons));
    VS_ASSERT(w->seasons != NULL);
    for (unsigned n = 0; n < terabytes; n++) {
        w->seasons[n] = folder_new(w, TV);
        for (uint64_t count = random_between(w, 0, SEASON_EPISODES); count > 0; count--)
            file_place(w, w->seasons[n], ".mkv", episode(w), NULL);
    }
}

void household_move_in(struct world *w)
{
    const uint64_t terabytes = w->setting->terabytes, gigabytes = level_bytes(w) / GB;

    w->tops[ARCHIVE].policy = RETENTION_POLICY_HOLD;
    w->now_s = START_S - 400 * DAY_S;
    fill_top(w, FAMILY, gigabytes / 5, ".mkv", clip, 1000);
    fill_top(w, FAMILY, 200 * terabytes, ".jpg", photo, 1000);
    fill_top(w, ARCHIVE, gigabytes / 50, ".mkv", film, 1000);
    fill_top(w, TV, gigabytes / 6, ".mkv", episode, 0);
    fill_top(w, BACKUPS, 50 * terabytes, ".odt", document, 100);
    fill_top(w, SUBTITLES, 22 * terabytes, ".srt", document, 100);
    fill_special_folders(w);
    while (w->present_bytes < level_bytes(w) - 3 * GB)
        fill_top(w, FILMS, terabytes, ".mkv", film, 0);

    for (w->now_s = START_S - FOOTAGE_DAYS * DAY_S; w->now_s < START_S; w->now_s += SEGMENT_S) {
        if (w->setting->has_recorder)
            record_segment(w);
    }
}

/* mirror_survey: measures what no mirror has, and saves it in a record for the status. It enters
 * only the directories that no mirror has whole, so a complete backup costs nothing. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/mirror/mirror.h"
#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>

#define PLACES_MAX 3

struct place {
    char path[CLI_PATH_BYTES];
    uint64_t bytes;
};

struct survey {
    const struct vs_json *records;
    struct place largest[PLACES_MAX]; /* sorted */
    uint64_t bytes;
    bool is_partial; /* Something could not be read. */
};

static enum mirror_coverage best_coverage(const struct survey *s, const char *path)
{
    CLI_AUTO_JSON struct vs_json *encoded = vs_json_object(); /* as the records have it */
    enum mirror_coverage best = MIRROR_HAS_NOTHING;

    vs_json_set_text(encoded, "path", path);
    for (const struct vs_json *r = vs_json_first(s->records); r != NULL; r = vs_json_next(r)) {
        const enum mirror_coverage own = mirror_record_coverage(r, cli_text(encoded, "path"));

        if (cli_number(r, "completed_s") > 0 && own > best)
            best = own;
    }
    return best;
}

static void add_place(struct survey *s, const char *path, uint64_t bytes)
{
    unsigned at = 0;

    s->bytes += bytes;
    while (at < PLACES_MAX && s->largest[at].bytes >= bytes)
        at++;
    if (at == PLACES_MAX)
        return;
    memmove(&s->largest[at + 1], &s->largest[at], (PLACES_MAX - 1 - at) * sizeof(*s->largest));
    s->largest[at].bytes = bytes;
    snprintf(s->largest[at].path, sizeof(s->largest[at].path), "%s", path);
}

static bool is_managed(const FTSENT *e)
{
    return e->fts_level == 1 &&
           (strcmp(e->fts_name, "inbox") == 0 || strcmp(e->fts_name, ".vstack") == 0);
}

/* A directory adds up its bytes in `fts_number`. The topmost of which no mirror has anything is a
 * place, and so are the loose files of one above. */
static void visit(struct survey *s, FTS *walk, FTSENT *e, const char *path, int *bare_level)
{
    const bool is_below_bare = *bare_level >= 0 && e->fts_level > *bare_level;
    enum mirror_coverage coverage = MIRROR_HAS_NOTHING;

    if (e->fts_info == FTS_DNR || e->fts_info == FTS_NS || e->fts_info == FTS_ERR)
        s->is_partial |= e->fts_errno != ENOENT;
    if (e->fts_info == FTS_DP || e->fts_info == FTS_DNR) {
        if (is_below_bare)
            e->fts_parent->fts_number += e->fts_number;
        else
            add_place(s, path, (uint64_t)e->fts_number);
        *bare_level = is_below_bare ? *bare_level : -1;
        return;
    }
    if (!is_below_bare)
        coverage = best_coverage(s, path);
    /* The names of a file share its size. */
    if (e->fts_info == FTS_F && coverage != MIRROR_HAS_ALL && e->fts_statp->st_nlink > 0)
        e->fts_parent->fts_number += (long)(e->fts_statp->st_size / (off_t)e->fts_statp->st_nlink);
    if (e->fts_info != FTS_D)
        return;
    if (coverage == MIRROR_HAS_ALL || is_managed(e))
        (void)fts_set(walk, e, FTS_SKIP);
    else if (coverage == MIRROR_HAS_NOTHING && !is_below_bare && e->fts_level > 0)
        *bare_level = e->fts_level;
}

static void walk_library(struct survey *s, const char *mount)
{
    VS_AUTO_FREE char *top = strdup(mount);
    char *const tops[] = { top, NULL };
    FTS *walk = top != NULL ? fts_open(tops, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL) : NULL;
    int bare_level = -1;

    if (walk == NULL) {
        s->is_partial = true;
        return;
    }
    for (FTSENT *e; (e = fts_read(walk)) != NULL;) {
        const char *below = e->fts_path + strlen(mount);

        visit(s, walk, e, below + (*below == '/'), &bare_level);
    }
    s->is_partial |= errno != 0;
    (void)fts_close(walk);
}

static const struct vs_json *newest_record(const struct vs_json *records)
{
    const struct vs_json *newest = NULL;

    for (const struct vs_json *r = vs_json_first(records); r != NULL; r = vs_json_next(r))
        if (cli_number(r, "state_of_ms") > cli_number(newest, "state_of_ms"))
            newest = r;
    return newest;
}

static void save(const struct survey *s, const char *mount)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(mount), *j = NULL;
    const struct vs_json *old = newest_record(vs_json_get(records, "mirrors"));
    struct vs_json *places;

    if (old == NULL || (s->bytes == 0 && !s->is_partial && cli_number(old, "no_backup_bytes") == 0))
        return;
    j = mirror_record_copy(old);
    if (vs_json_get(old, "failure") != NULL)
        vs_json_set_text(j, "failure", cli_text(old, "failure"));
    places = vs_json_array();
    for (unsigned i = 0; i < PLACES_MAX && s->largest[i].bytes > 0; i++)
        vs_json_add_text(places, s->largest[i].path);
    vs_json_set(j, "no_backup_in", places);
    vs_json_set_u64(j, "no_backup_bytes", s->bytes);
    vs_json_set_u64(j, "no_backup_unknown", s->is_partial);
    (void)mirror_record_save(mount, cli_text(old, "id"), j);
}

void mirror_survey(const char *mount)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(mount);
    struct survey s = { .records = vs_json_get(records, "mirrors") };

    if (newest_record(s.records) == NULL)
        return;
    walk_library(&s, mount);
    save(&s, mount);
}

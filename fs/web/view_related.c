/* GET /view/related?path=: a video's subtitle files, and the video that follows it.
 *
 * Happy path: one pass over the video's directory. After the last episode of "Season 1" comes the
 * first of "Season 2". The clip of a Live Photo is no episode. The holder of a share link learns
 * only of the files that the link covers. Failure modes: in a directory of more than
 * RELATED_NAMES_MAX names, the rest is ignored. */
#include "common/base/cleanup.h"
#include "common/base/json.h"
#include "common/text/name_order.h"
#include "fs/web/sidecar.h"
#include "fs/web/view.h"
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define RELATED_NAMES_MAX 200000
#define RELATED_FILES_MAX 64 /* subtitle files, and videos with a similar name */
#define NAME_BYTES        (NAME_MAX + 1)

struct names {
    char v[RELATED_FILES_MAX][NAME_BYTES];
    size_t count;
};

struct search {
    const char *name;      /* of the video or the season; "" is before all others */
    char next[NAME_BYTES]; /* the first match after `name`, or "" */
    int dir;               /* during scan() */
    bool is_live_clip;     /* Nothing follows it. */
    struct names subtitles;
    struct names longer; /* videos such as Video.2.mkv, whose subtitles also match Video.mkv */
};

typedef void visit_fn(struct search *s, const struct dirent *e);

static void names_add(struct names *n, const char *name)
{
    if (n->count < RELATED_FILES_MAX)
        snprintf(n->v[n->count++], NAME_BYTES, "%s", name);
}

static bool comes_next(const struct search *s, const char *name)
{
    return name_order(name, s->name) > 0 && (s->next[0] == '\0' || name_order(name, s->next) < 0);
}

static bool is_live_clip(const struct search *s, const char *name)
{
    char photo[NAME_BYTES];

    return catalog_find_other_half(s->dir, name, photo);
}

static void visit_file(struct search *s, const struct dirent *e)
{
    const struct file_type *type = sidecar_type(e->d_name);
    size_t stem = sidecar_stem_bytes(s->name);

    if (e->d_type == DT_DIR)
        return;
    if (sidecar_matches(s->name, e->d_name))
        names_add(&s->subtitles, e->d_name);
    if (type->kind != FILE_KIND_VIDEO)
        return;
    if (strcmp(e->d_name, s->name) == 0)
        s->is_live_clip = is_live_clip(s, e->d_name);
    if ((type->traits & FILE_PLAYABLE) != 0 && comes_next(s, e->d_name) &&
        !is_live_clip(s, e->d_name))
        snprintf(s->next, sizeof(s->next), "%s", e->d_name);
    if (sidecar_stem_bytes(e->d_name) > stem && strncmp(e->d_name, s->name, stem) == 0 &&
        e->d_name[stem] == '.')
        names_add(&s->longer, e->d_name);
}

/* Seasons are directories whose names differ only in a number at their end. */
static size_t season_prefix_bytes(const char *name)
{
    size_t len = strlen(name);

    while (len > 0 && isdigit((unsigned char)name[len - 1]))
        len--;
    return name[len] != '\0' ? len : 0;
}

static void visit_season(struct search *s, const struct dirent *e)
{
    size_t prefix = season_prefix_bytes(s->name);

    if (e->d_type == DT_DIR && season_prefix_bytes(e->d_name) == prefix &&
        strncasecmp(e->d_name, s->name, prefix) == 0 && comes_next(s, e->d_name))
        snprintf(s->next, sizeof(s->next), "%s", e->d_name);
}

/* `dir` is "" or ends in a slash, here and below. */
static int scan(int folder, const char *dir, struct search *s, visit_fn *visit)
{
    int fd = web_open_present(folder, dir, O_RDONLY | O_DIRECTORY);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e;

    if (d == NULL) {
        if (fd >= 0)
            close(fd);
        return fd < 0 ? fd : -ENOMEM;
    }
    s->dir = fd;
    /* Only this thread uses `d`. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    for (unsigned i = 0; i < RELATED_NAMES_MAX && (e = readdir(d)) != NULL; i++)
        if (e->d_name[0] != '.')
            visit(s, e);
    closedir(d);
    return 0;
}

/* Split a path: returns its last part, and writes the directory. */
static const char *split(const char *path, char ret_dir[WEB_PATH_BYTES])
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;

    snprintf(ret_dir, WEB_PATH_BYTES, "%.*s", (int)(name - path), path);
    return name;
}

static bool join(const char *dir, const char *name, const char *end, char ret[WEB_PATH_BYTES])
{
    return snprintf(ret, WEB_PATH_BYTES, "%s%s%s", dir, name, end) < WEB_PATH_BYTES;
}

/* Find the first video of the season that follows `dir`. */
static bool find_in_next_season(int folder, const char *dir, char ret[WEB_PATH_BYTES])
{
    char season[WEB_PATH_BYTES], series[WEB_PATH_BYTES];
    struct search s = { .name = NULL };

    snprintf(season, sizeof(season), "%.*s", dir[0] != '\0' ? (int)strlen(dir) - 1 : 0, dir);
    s.name = split(season, series);
    if (season_prefix_bytes(s.name) == 0 || scan(folder, series, &s, visit_season) < 0 ||
        s.next[0] == '\0' || !join(series, s.next, "/", season))
        return false;
    s.name = "";
    s.next[0] = '\0';
    return scan(folder, season, &s, visit_file) == 0 && s.next[0] != '\0' &&
           join(season, s.next, "", ret);
}

static struct vs_json *file_json(const char *path)
{
    struct vs_json *j = vs_json_object();
    char url_path[WEB_PATH_ENCODED_BYTES];

    web_path_encode(path, url_path);
    vs_json_set_text(j, "path", path);
    vs_json_set_text(j, "url_path", url_path);
    return j;
}

static int compare_names(const void *a, const void *b)
{
    return name_order(a, b);
}

/* `asked_path` is the path by which the caller knows the video. */
static struct vs_json *subtitles_json(const char *asked_path, struct search *s, bool is_user)
{
    struct vs_json *all = vs_json_array();

    qsort(s->subtitles.v, s->subtitles.count, NAME_BYTES, compare_names);
    for (size_t i = 0; i < s->subtitles.count; i++) {
        const char *sidecar = s->subtitles.v[i];
        char path[WEB_PATH_BYTES], language[SIDECAR_LANGUAGE_BYTES];
        bool is_offered = is_user || sidecar_matches_strictly(s->name, sidecar);
        struct vs_json *j;

        for (size_t n = 0; n < s->longer.count; n++)
            is_offered = is_offered && !sidecar_matches(s->longer.v[n], sidecar);
        if (!is_offered || !sidecar_follow(s->name, asked_path, sidecar, path, sizeof(path)))
            continue;
        /* The tags, behind one character that stands in for the video's name. */
        sidecar_language(sidecar + sidecar_stem_bytes(s->name) - 1, language);
        j = file_json(path);
        vs_json_set_text(j, "language", language);
        vs_json_add(all, j);
    }
    return all;
}

static void related_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    char path[WEB_PATH_BYTES], dir[WEB_PATH_BYTES], next[WEB_PATH_BYTES];
    const struct caller *caller = caller_current();
    const bool is_user = !caller_has_link(caller);
    struct search s = { .name = NULL };
    struct vs_json *j;
    int r;

    if (!web_get_path(q, path))
        return;
    if (!is_user) /* It may have asked about a subtitle file. */
        memcpy(path, caller->link.linked_path, sizeof(path));
    s.name = split(is_user ? path : caller->link.present_path, dir);
    r = folder < 0 ? folder : path[0] == '\0' ? -EISDIR : scan(folder, dir, &s, visit_file);
    if (r < 0) {
        web_reply_error(q, r, path);
        return;
    }
    j = vs_json_object();
    vs_json_set(j, "subtitles", subtitles_json(path, &s, is_user));
    if (is_user && !s.is_live_clip &&
        (s.next[0] != '\0' ? join(dir, s.next, "", next) : find_in_next_season(folder, dir, next)))
        vs_json_set(j, "next", file_json(next));
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

void view_related_run(struct http_req *q)
{
    web_start_with_link(q, related_answer);
}

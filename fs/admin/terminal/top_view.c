/* top_view: a head, and one table each for films, uploads and stores. */
#include "fs/admin/terminal/top_view.h"
#include "fs/admin/terminal/inbox_view.h"
#include "fs/admin/terminal/problem_view.h"
#include "meta/report/repair_report.h"
#include <stdio.h>
#include <string.h>

#define PROBLEM_ROWS_MAX 3
#define TABLE_HEAD_ROWS  7 /* two for each table, and one for the cursor */

struct table {
    const char *list, *title, *none;
    void (*row)(struct lines *l, const struct past *p, const struct vs_json *e);
};

static const char *rate_of(const struct past *p, const char *group, const char *key,
                           char ret[LINES_CELL_BYTES])
{
    return lines_rate(past_rate(p, group, NULL, NULL, key), ret);
}

static void head(struct lines *l, const struct past *p, const struct vs_json *now)
{
    const struct vs_json *r = vs_json_get(now, "reads"), *repair = vs_json_get(now, "repair");
    char a[LINES_CELL_BYTES], b[LINES_CELL_BYTES], c[LINES_CELL_BYTES], d[LINES_CELL_BYTES];
    char e[LINES_CELL_BYTES], f[LINES_CELL_BYTES], outlook[REPAIR_OUTLOOK_BYTES];
    const struct repair_report report = repair_report_read(repair);

    lines_add(l, "%s: %s: %s", past_text(now, "mountpoint"), past_text(now, "state"),
              past_text(now, "summary"));
    problem_view_titles(l, now, PROBLEM_ROWS_MAX);
    lines_add(l, "read %s, from nodes %s, written %s; cache %s of %s; free space %s",
              rate_of(p, "reads", "bytes_delivered", a),
              rate_of(p, "reads", "bytes_from_stores", b), rate_of(p, NULL, "written_bytes", c),
              lines_size(past_number(r, "cache_bytes"), d),
              lines_size(past_number(r, "cache_bytes_max"), e),
              lines_size(past_number(vs_json_get(now, "space"), "room_bytes"), f));
    if (repair != NULL)
        lines_add(l, "repair %s: %llu chunks to repair, %llu to move%s%s",
                  past_text(repair, "state"), (unsigned long long)past_number(repair, "chunks_due"),
                  (unsigned long long)past_number(repair, "chunks_to_move"),
                  repair_report_outlook(&report, outlook)[0] != '\0' ? "; " : "", outlook);
}

static void film_row(struct lines *l, const struct past *p, const struct vs_json *e)
{
    char rate[LINES_CELL_BYTES], at[LINES_CELL_BYTES], end[LINES_CELL_BYTES];
    char ahead[LINES_CELL_BYTES] = "-";
    uint64_t bps = past_number(e, "bytes_per_second");

    (void)p;
    if (vs_json_get(e, "film_ms") != NULL) {
        lines_time(past_number(e, "position_ms") / 1000, at);
        lines_time(past_number(e, "film_ms") / 1000, end);
    } else {
        lines_size(past_number(e, "position"), at);
        lines_size(past_number(e, "size"), end);
    }
    if (vs_json_get(e, "buffered_ms") != NULL)
        snprintf(ahead, sizeof(ahead), "%llu s",
                 (unsigned long long)past_number(e, "buffered_ms") / 1000);
    lines_add(l, "%-8s %10s / %-10s %12s %6s %6llu  %s", past_text(e, "kind"), at, end,
              lines_rate(bps > 0 ? (double)bps : -1, rate), ahead,
              (unsigned long long)past_number(e, "stalls"), past_text(e, "path"));
}

static void upload_row(struct lines *l, const struct past *p, const struct vs_json *e)
{
    inbox_view_upload(l, p, "uploads", "path", e);
}

static void store_row(struct lines *l, const struct past *p, const struct vs_json *e)
{
    const char *id = past_text(e, "id");
    char rate[LINES_CELL_BYTES], space[LINES_CELL_BYTES], latency[LINES_CELL_BYTES] = "-";
    char score[LINES_CELL_BYTES] = "-";

    if (vs_json_get(e, "score") != NULL) {
        snprintf(score, sizeof(score), "%llu", (unsigned long long)past_number(e, "score"));
        snprintf(latency, sizeof(latency), "%.1f ms", (double)past_number(e, "latency_us") / 1000);
    }
    lines_add(l, "%-8s %-9s %6s %9s %5llu %12s %11s  %s", id, past_text(e, "state"), score, latency,
              (unsigned long long)past_number(e, "in_flight"),
              lines_rate(past_rate(p, "nodes", "id", id, "read_bytes"), rate),
              lines_size(past_number(e, "free_bytes"), space), past_text(e, "path"));
}

void top_view_share(unsigned rows, const unsigned want[], unsigned ret[], unsigned count)
{
    bool is_growing = true;

    memset(ret, 0, count * sizeof(ret[0]));
    while (rows > 0 && is_growing) {
        is_growing = false;
        for (unsigned i = 0; i < count && rows > 0; i++) {
            if (ret[i] == want[i])
                continue;
            ret[i]++;
            rows--;
            is_growing = true;
        }
    }
}

static void table(struct lines *l, const struct past *p, const struct table *t, unsigned rows)
{
    const struct vs_json *list = vs_json_get(past_now(p), t->list);
    const struct vs_json *e = vs_json_first(list);
    size_t count = vs_json_count(list);

    lines_add(l, "%s", "");
    lines_add(l, "%s", count > 0 ? t->title : t->none);
    for (size_t n = 0; e != NULL && n < rows; e = vs_json_next(e), n++) {
        if (n + 1 == rows && count > rows) {
            lines_add(l, "and %zu more", count - n);
            return;
        }
        t->row(l, p, e);
    }
}

void top_view(struct lines *l, const struct past *p, unsigned rows)
{
    static const struct table tables[] = {
        { "streams", "USE        POSITION / LENGTH             RATE  AHEAD STALLS  FILE",
          "No video is being played or copied.", film_row },
        { "uploads", inbox_view_title, "Nothing is being written.", upload_row },
        { "nodes", "NODE     STATE      SCORE   LATENCY  LOAD        READS        FREE  LOCATION",
          "There are no nodes.", store_row },
    };
    unsigned want[3], have[3], taken;

    for (unsigned i = 0; i < 3; i++)
        want[i] = (unsigned)vs_json_count(vs_json_get(past_now(p), tables[i].list));
    memcpy(have, want, sizeof(have));
    head(l, p, past_now(p));
    taken = l->count + TABLE_HEAD_ROWS;
    if (rows > 0)
        top_view_share(rows > taken ? rows - taken : 0, want, have, 3);
    for (unsigned i = 0; i < 3; i++)
        table(l, p, &tables[i], have[i]);
}

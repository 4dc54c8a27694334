/* report: prints each figure at once, and keeps it for the JSON object. */
#include "fs/admin/bench/report.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct figure {
    const char *key, *label, *unit;
    bool more_is_better;
} figures[] = {
    { "mb_per_s", "throughput", "MB/s", true },
    { "mount_cpu_s_per_gib", "CPU of the mount's process", "s/GiB", false },
    { "machine_cpu_s_per_gib", "CPU of the whole machine", "s/GiB", false },
    { "node_deviation_percent", "deviation of bytes read per node", "%", false },
    { "reads_per_s", "reads", "/s", true },
    { "read_median_ms", "read latency, median", "ms", false },
    { "read_p99_ms", "read latency, 99th percentile", "ms", false },
    { "longest_read_ms", "longest read", "ms", false },
    { "slowest_to_fastest", "slowest reader / fastest reader", "", true },
    { "files_per_s", "files written", "/s", true },
    { "ls_ms", "ls -l", "ms", false },
    { "stat_median_us", "stat, median", "us", false },
    { "stat_p99_us", "stat, 99th percentile", "us", false },
    { "start_median_ms", "open to 2 s of video, median", "ms", false },
    { "start_p99_ms", "open to 2 s of video, 99th percentile", "ms", false },
    { "rebuffers", "playback stalls", "", false },
    { "rebuffer_s", "time in playback stalls", "s", false },
    { "buffer_s", "video in a player's buffer, mean", "s", true },
};

static const struct figure *figure_find(const char *key)
{
    size_t i = 0;

    while (i < sizeof(figures) / sizeof(figures[0]) && strcmp(figures[i].key, key) != 0)
        i++;
    VS_ASSERT(i < sizeof(figures) / sizeof(figures[0]));
    return &figures[i];
}

void report_open(struct report *r, bool json)
{
    *r = (struct report){ .root = vs_json_object(), .tests = vs_json_object(), .json = json };
    vs_json_set(r->root, "tests", r->tests);
}

void report_close(struct report *r)
{
    vs_json_free(r->root);
    *r = (struct report){ .json = false };
}

void report_fact(struct report *r, const char *key, const char *text)
{
    vs_json_set_text(r->root, key, text);
}

void report_fact_u64(struct report *r, const char *key, uint64_t v)
{
    vs_json_set_u64(r->root, key, v);
}

void report_test(struct report *r, const char *name, const char *fmt, ...)
{
    va_list ap;

    r->test = vs_json_object();
    vs_json_set(r->tests, name, r->test);
    if (r->json)
        return;
    printf("\n%s: ", name);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
    fflush(stdout);
}

void report_amount(struct report *r, const char *key, uint64_t v)
{
    vs_json_set_u64(r->test, key, v);
}

void report_nodes(struct report *r, const uint64_t *read_bytes, unsigned count)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < count; i++) {
        struct vs_json *node = vs_json_object();

        vs_json_set_u64(node, "read_bytes", read_bytes[i]);
        vs_json_add(list, node);
    }
    vs_json_set(r->test, "nodes", list);
}

void report_figure(struct report *r, const char *key, double v)
{
    const struct figure *f = figure_find(key);
    int digits = v < 10 ? 2 : v < 100 ? 1 : 0;

    vs_json_set_double(r->test, key, round(v * 1000) / 1000);
    if (r->json)
        return;
    if (strcmp(key, "rebuffers") == 0)
        digits = 0;
    printf("  %-40s %9.*f %-6s %s is better\n", f->label, digits, v, f->unit,
           f->more_is_better ? "more" : "less");
    fflush(stdout);
}

int report_finish(const struct report *r)
{
    VS_AUTO_FREE char *text = r->json ? vs_json_print(r->root, true) : NULL;

    if (r->json && text == NULL)
        return -ENOMEM;
    if (r->json)
        puts(text);
    return 0;
}

/* nodes_report: makes the list of storage nodes from the reports of the metadata or of a mount. */
#include "meta/report/nodes_report.h"
#include "common/base/disk_json.h"
#include "common/base/version.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define WORD_BYTES_MAX 63
#define URL_BYTES_MAX  255

#define FULL_BYTES_MIN (UINT64_C(128) << 20)
#define FULL_BYTES_MAX (UINT64_C(1) << 30)

uint64_t nodes_report_full_bytes(uint64_t total_bytes)
{
    const uint64_t limit = total_bytes / 100;

    return limit < FULL_BYTES_MIN   ? FULL_BYTES_MIN
           : limit > FULL_BYTES_MAX ? FULL_BYTES_MAX
                                    : limit;
}

bool nodes_report_is_full(uint64_t free_bytes, uint64_t total_bytes)
{
    return total_bytes > 0 && free_bytes < nodes_report_full_bytes(total_bytes);
}

/* ---- the list of the metadata ---- */

static bool copy_text(const struct vs_json *from, const char *key, size_t max, const char *as,
                      struct vs_json *to)
{
    const char *text = vs_json_get_text(from, key);
    size_t n = text != NULL ? strnlen(text, max + 1) : 0;

    if (n == 0 || n > max)
        return false;
    for (size_t i = 0; i < n; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    vs_json_set_text(to, as, text);
    return true;
}

static bool copy_number(const struct vs_json *from, const char *key, struct vs_json *to)
{
    uint64_t v;

    if (vs_json_get_u64(from, key, &v) < 0)
        return false;
    vs_json_set_u64(to, key, v);
    return true;
}

static bool copy_state(const struct vs_json *from, struct vs_json *to)
{
    static const char *const states[] = { "up", "suspect", "down", "draining", "gone" };
    const char *text = vs_json_get_text(from, "state");

    for (size_t i = 0; text != NULL && i < sizeof(states) / sizeof(states[0]); i++) {
        if (strcmp(text, states[i]) != 0)
            continue;
        vs_json_set_text(to, "state", text);
        return true;
    }
    return false;
}

static void set_full(struct vs_json *node)
{
    uint64_t free_bytes, total_bytes;

    if (vs_json_get_u64(node, "free_bytes", &free_bytes) == 0 &&
        vs_json_get_u64(node, "total_bytes", &total_bytes) == 0 &&
        nodes_report_is_full(free_bytes, total_bytes))
        vs_json_set_bool(node, "full", true);
}

/* Heartbeats carry only the error code of a bucket; the node itself has the whole message. */
static void copy_error(const struct vs_json *from, struct vs_json *to)
{
    char text[WORD_BYTES_MAX + URL_BYTES_MAX + 64];

    if (!copy_text(from, "error_code", WORD_BYTES_MAX, "error_code", to))
        return;
    snprintf(text, sizeof(text), "%s; for details see its log, or GET %s/health",
             vs_json_get_text(from, "error_code"), vs_json_get_text(from, "url"));
    vs_json_set_text(to, "error", text);
}

static void copy_condition(const struct vs_json *from, struct vs_json *to)
{
    struct disk_condition condition;

    disk_condition_from_json(from, &condition);
    disk_condition_to_json(&condition, to);
}

static bool copy_node(const struct vs_json *from, struct vs_json *to)
{
    bool has_reported, is_writable = true;

    if (!copy_text(from, "id", WORD_BYTES_MAX, "id", to) || !copy_state(from, to) ||
        !copy_text(from, "domain", WORD_BYTES_MAX, "domain", to) ||
        !copy_text(from, "url", URL_BYTES_MAX, "address", to) ||
        vs_json_get_bool(from, "heard", &has_reported) < 0)
        return false;
    (void)copy_text(from, "version", VS_VERSION_BYTES - 1, "version", to);
    (void)vs_json_get_bool(from, "writable", &is_writable);
    copy_error(from, to);
    copy_condition(from, to);
    if (vs_json_get(from, "scrub_overdue") != NULL)
        vs_json_set_bool(to, "scrub_overdue", true);
    if (!has_reported)
        vs_json_set_bool(to, "unheard", true);
    else if (!is_writable)
        vs_json_set_bool(to, "unwritable", true);
    return !has_reported || /* The other members are missing then. */
           (copy_number(from, "silent_ms", to) && copy_number(from, "free_bytes", to) &&
            copy_number(from, "total_bytes", to) && copy_number(from, "fragments", to));
}

bool nodes_report_add(const struct vs_json *row, struct vs_json *nodes)
{
    struct vs_json *one = vs_json_object();
    bool is_valid = copy_node(row, one);

    set_full(one);
    vs_json_add(nodes, one);
    return is_valid;
}

int nodes_report_page(const struct vs_json *page, uint64_t offset, struct vs_json *nodes,
                      uint64_t *ret_next)
{
    const struct vs_json *list = vs_json_get(page, "nodes"), *n = vs_json_first(list);
    uint64_t count = 0, next;
    int r;

    if (!vs_json_is_array(list))
        return -EBADMSG;
    for (; n != NULL; n = vs_json_next(n)) {
        if (!nodes_report_add(n, nodes) || ++count > NODES_REPORT_PAGE ||
            offset + count > NODES_REPORT_MAX)
            return -EBADMSG;
    }
    r = vs_json_get_u64(page, "next_offset", &next);
    if (r == 0 && (count == 0 || next != offset + count))
        return -EBADMSG;
    *ret_next = r == 0 ? next : 0;
    return 0;
}

/* ---- the stores of a mount ---- */

static void copy_speed(const struct vs_json *from, struct vs_json *to)
{
    (void)copy_text(from, "breaker", WORD_BYTES_MAX, "breaker", to);
    (void)copy_number(from, "in_flight", to);
    (void)copy_number(from, "score", to);
    (void)copy_number(from, "latency_us", to);
    (void)copy_number(from, "p95_us", to);
}

void nodes_report_add_speeds(struct vs_json *report, const struct vs_json *status)
{
    const struct vs_json *stores = vs_json_get(status, "nodes");
    struct vs_json *n;

    for (size_t i = 0; (n = vs_json_edit(report, "nodes", i)) != NULL; i++) {
        const char *id = vs_json_get_text(n, "id");

        for (const struct vs_json *s = vs_json_first(stores); s != NULL; s = vs_json_next(s)) {
            const char *other = vs_json_get_text(s, "id");

            if (id != NULL && other != NULL && strcmp(id, other) == 0)
                copy_speed(s, n);
        }
    }
}

struct vs_json *nodes_report_stores(const struct vs_json *status)
{
    const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes"));
    struct vs_json *nodes = vs_json_array();

    for (; n != NULL; n = vs_json_next(n)) {
        const char *id = vs_json_get_text(n, "id"), *state = vs_json_get_text(n, "state");
        const char *path = vs_json_get_text(n, "path");
        struct vs_json *one = vs_json_object();

        vs_json_set_text(one, "id", id != NULL ? id : "-");
        vs_json_set_text(one, "state", state != NULL ? state : "-");
        vs_json_set_text(one, "address", path != NULL ? path : "-");
        (void)copy_number(n, "free_bytes", one);
        (void)copy_number(n, "total_bytes", one);
        (void)copy_number(n, "fragments", one);
        copy_speed(n, one);
        copy_condition(n, one);
        set_full(one);
        vs_json_add(nodes, one);
    }
    return nodes;
}

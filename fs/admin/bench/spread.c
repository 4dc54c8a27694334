/* spread: reads the status of a mount, and computes the deviation. */
#include "fs/admin/bench/spread.h"
#include "common/base/cleanup.h"
#include "common/base/json.h"
#include "common/os/text_file.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define PATH_BYTES       4096
#define STATUS_BYTES_MAX (64u << 20)

void spread_read(struct spread *s, const char *mountpoint)
{
    char path[PATH_BYTES];
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *status = NULL;
    const struct vs_json *node;
    size_t len;

    *s = (struct spread){ .count = 0 };
    if (snprintf(path, sizeof(path), "%s/.vstack/status", mountpoint) >= (int)sizeof(path) ||
        text_file_load(path, STATUS_BYTES_MAX, &text, &len) < 0 ||
        vs_json_parse_report(text, len, &status) < 0)
        return;
    node = vs_json_first(vs_json_get(status, "nodes"));
    for (; node != NULL && s->count < STORE_SET_MAX; node = vs_json_next(node))
        if (vs_json_get_u64(node, "read_bytes", &s->bytes[s->count]) == 0)
            s->count++;
    vs_json_free(status);
}

void spread_subtract(struct spread *s, const struct spread *before)
{
    for (unsigned i = 0; i < s->count && i < before->count; i++)
        s->bytes[i] -= before->bytes[i] <= s->bytes[i] ? before->bytes[i] : 0;
}

double spread_deviation(const struct spread *s)
{
    double mean = 0, squares = 0;

    for (unsigned i = 0; i < s->count; i++)
        mean += (double)s->bytes[i] / s->count;
    for (unsigned i = 0; i < s->count; i++)
        squares += ((double)s->bytes[i] - mean) * ((double)s->bytes[i] - mean) / s->count;
    return mean > 0 ? 100 * sqrt(squares) / mean : -1;
}

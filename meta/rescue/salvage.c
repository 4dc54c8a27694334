/* salvage: runs the steps of a salvage, and reports its results. */
#include "meta/rescue/salvage.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/rescue/salvage_impl.h"
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SAY_BYTES 6000

void salvage_say(struct salvage *s, enum salvage_word word, const char *fmt, ...)
{
    char text[SAY_BYTES];
    va_list ap;

    s->result->changed += word == SALVAGE_CHANGED;
    s->result->lost += word == SALVAGE_LOST;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (s->config->say != NULL)
        s->config->say(s->config->arg, word, text);
}

void salvage_progress(struct salvage *s, const char *phase, uint64_t done, uint64_t total)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);

    if (s->config->progress == NULL || now_ns < s->progress_ns)
        return;
    s->progress_ns = now_ns + SALVAGE_PROGRESS_MS * VS_NS_PER_MS;
    s->config->progress(s->config->arg, &(struct salvage_progress){ phase, done, total });
}

bool salvage_is_fatal(int r)
{
    return r == -EIO || r == -ENOMEM;
}

int salvage_write_check(struct salvage *s, int r)
{
    if (r >= 0)
        return r;
    return salvage_fail(s, -EIO, "%s: %s; the nodes were not changed", s->config->into,
                        vs_err_text(r));
}

int salvage_fail(struct salvage *s, int r, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(s->why, VS_WHY_BYTES, fmt, ap);
    va_end(ap);
    return r;
}

/* Return a proposer id that no fragment was written with. */
static uint16_t salvage_pid(const struct salvage *s)
{
    static uint8_t seen[META_REBUILD_PIDS / 8];

    memset(seen, 0, sizeof(seen));
    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            uint16_t pid = vs_id_pid(&s->stores[i].scan.frags[k].key.chunk);

            seen[pid / 8] |= (uint8_t)(1u << pid % 8);
        }
    return meta_rebuild_pid(seen);
}

/* A full scan of the stores can take hours, so a bad target is reported before it. */
static int salvage_check_target(struct salvage *s)
{
    int r = meta_rebuild_check(s->config->into);

    if (r == -EEXIST)
        return salvage_fail(
            s, r,
            "%s holds metadata already, which is never overwritten; to keep it beside the new "
            "metadata, add --set-aside",
            s->config->into);
    return r;
}

static int salvage_begin(struct salvage *s)
{
    return meta_rebuild_begin(&s->rebuild, s->config->into, s->config->id, salvage_pid(s));
}

static int salvage_all(struct salvage *s)
{
    static int (*const steps[])(struct salvage * s) = {
        salvage_check_target,   salvage_stores_open,      salvage_notes_read, salvage_begin,
        salvage_histories_load, salvage_unclaimed_settle, salvage_regs_make,  salvage_nodes_record,
        salvage_base_end,       salvage_histories_mark,
    };
    int r = 0;

    for (unsigned i = 0; r == 0 && i < sizeof(steps) / sizeof(steps[0]); i++)
        r = steps[i](s);
    if (r == 0 && !s->config->dry_run)
        r = meta_rebuild_end(&s->rebuild, "the metadata was salvaged from the stores");
    return r;
}

int salvage_run(const struct salvage_config *config, struct salvage_result *result,
                char why[VS_WHY_BYTES])
{
    struct salvage *s = calloc(1, sizeof(*s));
    int r = -ENOMEM;

    why[0] = '\0';
    *result = (struct salvage_result){ 0 };
    if (s != NULL) {
        s->config = config;
        s->result = result;
        s->why = why;
        r = salvage_all(s);
        result->records_read = s->records_read;
        ns_apply_free(s->apply);
        meta_rebuild_close(&s->rebuild);
        vs_buf_close(&s->fallback.keys);
        lineage_close(&s->history.lineage);
        lineage_close(&s->known);
        salvage_evidence_close(s);
        free(s->log.records);
        free(s->log.spans.at);
        free(s->snapshots);
        salvage_stores_close(s);
    }
    if (r < 0 && why[0] == '\0')
        vs_why_printf(why, "%s: %s; the nodes were not changed", config->into, vs_err_text(r));
    free(s);
    return r;
}

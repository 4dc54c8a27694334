/* options: see the header. */
#include "fs/admin/bench/options.h"
#include "common/base/err.h"
#include "sched/plan/fetch_plan.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const bench_test_names[BENCH_TESTS] = {
    [BENCH_WRITE] = "write",     [BENCH_READ] = "read",
    [BENCH_RANDOM] = "random",   [BENCH_SEEK] = "seek",
    [BENCH_READERS] = "readers", [BENCH_UPLOADS] = "uploads",
    [BENCH_SMALL] = "small",     [BENCH_FIRST_FRAME] = "first-frame",
    [BENCH_PLAY] = "play",
};

#define refuse(why, ...) vs_explain(-EINVAL, why, __VA_ARGS__)

int bench_set_bitrate(const struct conf_value *v)
{
    char *end;
    double *rate = v->field;

    *rate = strtod(v->text, &end);
    if (*end == 'K' || *end == 'k' || *end == 'M')
        *rate *= *end++ == 'M' ? 1e6 : 1e3;
    if (*end == '\0' && *rate >= 1e5 && *rate <= 2e8)
        return 0;
    return refuse(v->why, "--bitrate must be 0.1M to 200M, not '%.60s'", v->text);
}

int bench_set_minutes(const struct conf_value *v)
{
    char *end;
    double *minutes = v->field;

    *minutes = strtod(v->text, &end);
    if (*end == '\0' && *minutes >= 0.05 && *minutes <= 1440)
        return 0;
    return refuse(v->why, "--minutes must be 0.05 to 1440, not '%.60s'", v->text);
}

int bench_add_file(const struct conf_value *v)
{
    struct bench_options *o = v->field;

    if (o->file_count == BENCH_FILES_MAX)
        return refuse(v->why, "--file takes at most %d videos", BENCH_FILES_MAX);
    o->files[o->file_count++] = v->text;
    return 0;
}

int bench_options_finish(struct bench_options *o, const char *const *words, char why[VS_WHY_BYTES])
{
    bool plays = o->streams > 0 || o->bitrate > 0 || o->minutes > 0 || o->file_count > 0;
    enum fetch_policy policy;

    if (o->cluster == NULL && (o->dir = *words++) == NULL)
        return refuse(why, "missing directory: vstackfs bench DIR");
    for (unsigned i = 0; i < BENCH_TESTS && *words == NULL; i++)
        o->tests[i] = !plays || i == BENCH_PLAY;
    for (; *words != NULL; words++) {
        unsigned i = 0;

        while (i < BENCH_TESTS && strcmp(*words, bench_test_names[i]) != 0)
            i++;
        if (i == BENCH_TESTS)
            return refuse(why, "unknown test '%.100s'; see vstackfs bench --help", *words);
        o->tests[i] = true;
    }
    o->streams = o->streams > 0 ? o->streams : 10;
    o->bitrate = o->bitrate > 0 ? o->bitrate : 8e6;
    o->minutes = o->minutes > 0 ? o->minutes : 0.5;
    if (o->policy != NULL && fetch_policy_parse(o->policy, &policy) < 0)
        return refuse(why, "--policy must be smart, naive, random or round-robin, not '%.60s'",
                      o->policy);
    if (o->policy != NULL && o->cluster == NULL)
        return refuse(why, "--policy requires --cluster; otherwise mount with -o read-policy=%s",
                      o->policy);
    if (o->key_file != NULL && o->cluster == NULL)
        return refuse(why, "--key-file requires --cluster");
    if (o->cluster != NULL && o->write_dir != NULL)
        return refuse(why, "--write-dir and --cluster are mutually exclusive");
    return 0;
}

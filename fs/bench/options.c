/* options: one function for each kind of argument. */
#include "fs/bench/options.h"
#include "common/base/err.h"
#include "common/os/conf.h"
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

/* A number with a fraction, and with K or M (1000) if `units`. */
static int parse_decimal(const char *flag, const char *text, bool units, double min, double max,
                         double *ret, char *why)
{
    char *end;
    double v = strtod(text, &end);

    if (units && (*end == 'K' || *end == 'k' || *end == 'M'))
        v *= *end++ == 'M' ? 1e6 : 1e3;
    if (end == text || *end != '\0' || !(v >= min && v <= max))
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES, "%s is %g to %g%s; '%.60s' is not", flag,
                          units ? min / 1e6 : min, units ? max / 1e6 : max,
                          units ? " Mbit/s, such as 8M" : " minutes", text);
    *ret = v;
    return 0;
}

static int parse_word(struct bench_options *o, const char *word, bool *has_tests, char *why)
{
    char names[128] = "";

    if (o->dir == NULL && o->cluster == NULL) {
        o->dir = word;
        return 0;
    }
    for (unsigned i = 0; i < BENCH_TESTS; i++) {
        if (strcmp(word, bench_test_names[i]) == 0) {
            o->tests[i] = *has_tests = true;
            return 0;
        }
        snprintf(names + strlen(names), sizeof(names) - strlen(names), " %s", bench_test_names[i]);
    }
    return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                      "%.200s is no test; one folder at a time, and of these tests:%s", word,
                      names);
}

/* The words from argv[i] to the next option are films. Returns the index of the last one. */
static int parse_files(struct bench_options *o, int argc, char **argv, int i, char *why)
{
    int first = i;

    for (; i < argc && strncmp(argv[i], "--", 2) != 0; i++) {
        if (o->file_count == BENCH_FILES_MAX)
            return vs_explain(-EINVAL, why, BENCH_WHY_BYTES, "--file takes %d videos at most",
                              BENCH_FILES_MAX);
        o->files[o->file_count++] = argv[i];
    }
    if (i == first)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES, "--file needs a video: --file FILE ...");
    return i - 1;
}

/* Set an option from its text. Returns 0; 1: it is an option of the playback; -ENOENT: unknown. */
static int parse_value(struct bench_options *o, const char *flag, const char *value, char *why)
{
    const struct conf_flag flags[] = {
        { "--write-dir", CONF_TEXT, &o->write_dir, 0, 0, NULL, false },
        { "--cluster", CONF_TEXT, &o->cluster, 0, 0, NULL, false },
        { "--key-file", CONF_TEXT, &o->key_file, 0, 0, NULL, false },
        { "--policy", CONF_TEXT, &o->policy, 0, 0, NULL, false },
        { "--size", CONF_SIZE, &o->size, 1 << 20, UINT64_C(1) << 40, "bytes", false },
        { "--streams", CONF_NUMBER, &o->streams, 1, BENCH_STREAMS_MAX, "players", false },
    };
    int r;

    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (strcmp(flags[i].name, flag) != 0)
            continue;
        r = vs_conf_set(&flags[i], value, why);
        return r < 0 ? r : flags[i].value == &o->streams;
    }
    if (strcmp(flag, "--bitrate") == 0)
        r = parse_decimal(flag, value, true, 1e5, 2e8, &o->bitrate, why);
    else if (strcmp(flag, "--minutes") == 0)
        r = parse_decimal(flag, value, false, 0.05, 1440, &o->minutes, why);
    else
        return -ENOENT;
    return r < 0 ? r : 1;
}

/* argv[*i] begins with two dashes; its value is behind '=' or the next argument. */
static int parse_flag(struct bench_options *o, int argc, char **argv, int *i, char *why)
{
    const char *word = argv[*i], *value;
    size_t len = strcspn(word, "=");
    char flag[32];
    int r;

    if (strcmp(word, "--json") == 0 || strcmp(word, "--keep") == 0) {
        *(word[2] == 'j' ? &o->json : &o->keep) = true;
        return 0;
    }
    if (strcmp(word, "--file") == 0) {
        r = parse_files(o, argc, argv, *i + 1, why);
        *i = r < 0 ? *i : r;
        return r < 0 ? r : 1;
    }
    snprintf(flag, sizeof(flag), "%.*s", (int)len, word);
    value = word[len] == '=' ? word + len + 1 : *i + 1 < argc ? argv[++*i] : "";
    r = parse_value(o, flag, value[0] != '\0' ? value : "nothing", why);
    if (r == -ENOENT)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                          "%.200s is not known; vstackfs bench --help lists what is", word);
    return r;
}

int bench_options_parse(struct bench_options *o, int argc, char **argv, char why[BENCH_WHY_BYTES])
{
    bool has_tests = false, plays = false;
    enum fetch_policy policy;

    *o = (struct bench_options){ .size = 1 << 30, .streams = 10, .bitrate = 8e6, .minutes = 0.5 };
    for (int i = 0; i < argc; i++) {
        int r = strncmp(argv[i], "--", 2) == 0 ? parse_flag(o, argc, argv, &i, why)
                                               : parse_word(o, argv[i], &has_tests, why);

        if (r < 0)
            return r;
        plays = plays || r == 1;
    }
    if ((o->dir == NULL) == (o->cluster == NULL))
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES, "%s",
                          o->dir == NULL ? "which folder? vstackfs bench DIR"
                                         : "give one of them: DIR, or --cluster CLUSTER.json");
    if (o->policy != NULL && fetch_policy_parse(o->policy, &policy) < 0)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                          "--policy is smart, naive, random or round-robin; '%.60s' is not",
                          o->policy);
    if (o->policy != NULL && o->cluster == NULL)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                          "--policy needs --cluster; mount the folder with -o read-policy=%s, and "
                          "measure it without --policy",
                          o->policy);
    if (o->key_file != NULL && o->cluster == NULL)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                          "--key-file needs --cluster; a folder that is mounted already is open");
    if (o->cluster != NULL && o->write_dir != NULL)
        return vs_explain(-EINVAL, why, BENCH_WHY_BYTES,
                          "--write-dir is for a folder of yours; with --cluster the inbox is used");
    for (unsigned i = 0; i < BENCH_TESTS && !has_tests; i++)
        o->tests[i] = !plays || i == BENCH_PLAY;
    return 0;
}

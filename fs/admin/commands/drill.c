/* vstackfs drill [ID=FAULT ...] [FILM ...]: play films while some stores are dead, frozen, slow, or
 * answer with wrong bytes, and report whether viewers would have noticed.
 *
 * The mount only acts as if it were so (fs/mount/report/drill.h): nothing stored is changed, and
 * the drill ends with this process, however that ends. With --real, nodes of a local cluster and
 * one replica of its metadata are really killed, frozen and started again
 * (fs/admin/up/drill_real.h). What is not given is drawn by the seed.
 *
 * Exit code 0: passed; CLI_DEGRADED: a picture stood still, or a read failed; 1: the drill did not
 * take place, and one sentence on stderr says why. */
#include "fs/mount/report/drill.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/min_timeout.h"
#include "fs/admin/bench/run.h"
#include "fs/admin/bench/stop.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/up/drill_real.h"
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FAULTS_MAX     16
#define FAULT_BYTES    80
#define LOSSES_MAX     2 /* stores that are drawn, together with those that are down */
#define FILM_BYTES_MIN (1 << 20)
#define FILM_BITRATE   8e6
#define SEED_DRAWN_MAX 1000000
#define LATE_MS        30000 /* The faults end with this command, or so much later if it hangs. */
#define REAL_SHARE     20    /* Real faults keep this far from both ends of the playback. */

struct drill_run {
    const char *mount;
    char faults[FAULTS_MAX][FAULT_BYTES]; /* such as "n1=dead" */
    unsigned fault_count;
    char replicas[FAULTS_MAX][FAULT_BYTES]; /* the same of metadata replicas, such as "2=frozen" */
    unsigned replica_count;
    uint64_t seed, seconds;
    struct vs_rand rand;
    bool is_real;
    char *cluster; /* cluster.json, for real faults */
    struct bench_options play;
    struct bench bench;
    char *drawn[BENCH_STREAMS_MAX]; /* paths of films; owned */
};

/* ---- arguments ---- */

static int take_word(struct drill_run *d, const char *word)
{
    bool is_fault = strchr(word, '=') != NULL && strchr(word, '/') == NULL;

    if (is_fault ? d->fault_count == FAULTS_MAX : d->play.file_count == BENCH_FILES_MAX)
        return cli_fail("too many arguments; see vstackfs drill --help");
    if (!is_fault)
        d->play.files[d->play.file_count++] = word;
    else
        snprintf(d->faults[d->fault_count++], FAULT_BYTES, "%s", word);
    return 0;
}

static int take_args(struct drill_run *d, const struct cli_args *a)
{
    vs_rand_system(&d->seed, sizeof(d->seed));
    d->seed = a->seed != CLI_NOT_GIVEN ? a->seed : d->seed % SEED_DRAWN_MAX;
    vs_rand_init(&d->rand, d->seed);
    d->mount = a->mount;
    d->seconds = a->seconds;
    d->is_real = a->real;
    d->play.json = a->json;
    d->play.streams = a->bench.streams > 0 ? a->bench.streams : 4;
    d->play.bitrate = FILM_BITRATE;
    d->play.minutes = (double)d->seconds / 60;
    for (int i = 0; i < a->rest_count; i++)
        if (take_word(d, a->rest[i]) != 0)
            return 1;
    return 0;
}

/* ---- what the seed decides ---- */

/* Draw as many stores as films can miss: LOSSES_MAX, or one with single parity, less those that are
 * down, but at least one. A node that was started without --allow-faults can only be killed and
 * frozen. */
static int draw_faults(struct drill_run *d, const struct vs_json *j)
{
    static const char *const faults[] = { "dead", "frozen", "slow", "wrong" };
    const char *up[FAULTS_MAX];
    unsigned count = 0, down = 0, losses = LOSSES_MAX;

    for (const struct vs_json *n = vs_json_first(vs_json_get(vs_json_get(j, "space"), "forms"));
         n != NULL; n = vs_json_next(n)) {
        struct vs_redundancy red;

        if (vs_redundancy_from_text(cli_text(n, "redundancy"), &red) == 0 && red.m == 1)
            losses = 1;
    }
    for (const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        if (cli_state_is(n, "down"))
            down++;
        else if (count < FAULTS_MAX)
            up[count++] = cli_text(n, "id");
    }
    while (count > 0 && (d->fault_count == 0 || d->fault_count + down < losses)) {
        unsigned i = (unsigned)vs_rand_below(&d->rand, count);

        snprintf(d->faults[d->fault_count++], FAULT_BYTES, "%.60s=%s", up[i],
                 faults[vs_rand_below(&d->rand, d->is_real ? 2 : 4)]);
        up[i] = up[--count];
    }
    return d->fault_count > 0 ? 0 : cli_fail("%s: no node is up", d->mount);
}

static bool is_of(const char *fault, const char *id)
{
    size_t len = strcspn(fault, "=");

    return strlen(id) == len && memcmp(fault, id, len) == 0;
}

/* Put the faults that name a replica into a list of their own: the mount must not take them for
 * stores. */
static void part_replicas(struct drill_run *d, const struct vs_json *metas)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < d->fault_count; i++) {
        bool is_replica = false;

        for (const struct vs_json *m = vs_json_first(metas); m != NULL; m = vs_json_next(m))
            is_replica = is_replica || is_of(d->faults[i], cli_text(m, "id"));
        memmove(is_replica ? d->replicas[d->replica_count++] : d->faults[kept++], d->faults[i],
                FAULT_BYTES);
    }
    d->fault_count = kept;
}

/* Draw a replica if the others are a majority, and check that of those that were given. */
static int choose_replicas(struct drill_run *d, const struct vs_json *metas, bool draws)
{
    size_t count = vs_json_count(metas), up = 0, at;

    for (const struct vs_json *m = vs_json_first(metas); m != NULL; m = vs_json_next(m))
        up += !cli_state_is(m, "down");
    if (d->replica_count > 0 && up < d->replica_count + count / 2 + 1)
        return cli_fail("%u of %zu metadata replicas are up, and playback needs %zu; leave out %s",
                        (unsigned)up, count, count / 2 + 1, d->replicas[0]);
    if (!draws || up < count / 2 + 2)
        return 0;
    at = vs_rand_below(&d->rand, up);
    for (const struct vs_json *m = vs_json_first(metas); m != NULL; m = vs_json_next(m))
        if (!cli_state_is(m, "down") && at-- == 0)
            snprintf(d->replicas[d->replica_count++], FAULT_BYTES, "%.60s=%s", cli_text(m, "id"),
                     vs_rand_below(&d->rand, 2) == 0 ? "dead" : "frozen");
    return 0;
}

/* Learn from the mount which stores it has. */
static int look(struct drill_run *d)
{
    struct vs_json *j = cli_read_report(d->mount, "status");
    const char *cluster = vs_json_get_text(j, "cluster");
    const struct vs_json *metas = vs_json_get(j, "metas");
    bool draws = d->fault_count == 0;
    int r = j != NULL ? 0 : 1;

    if (r == 0 && d->is_real && cluster == NULL)
        r = cli_fail("the nodes of this mount are directories, not daemons; leave --real out");
    if (r == 0 && cluster != NULL)
        d->cluster = strdup(cluster);
    if (r == 0 && d->is_real)
        part_replicas(d, metas);
    if (r == 0 && d->fault_count == 0)
        r = draw_faults(d, j);
    if (r == 0 && d->is_real)
        r = choose_replicas(d, metas, draws);
    vs_json_free(j);
    return r;
}

static bool is_film(const FTSENT *e)
{
    return e->fts_info == FTS_F && e->fts_statp->st_size >= FILM_BYTES_MIN;
}

/* Draw films of the library, each with the same chance: one for each player, if there are so many.
 */
static int draw_films(struct drill_run *d)
{
    char *roots[] = { (char *)d->mount, NULL };
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
    uint64_t seen = 0;
    FTSENT *e;

    while (tree != NULL && !bench_is_stopped() && (e = fts_read(tree)) != NULL) {
        uint64_t place = seen;

        if (e->fts_level == 1 && strcmp(e->fts_name, "inbox") == 0)
            fts_set(tree, e, FTS_SKIP);
        if (!is_film(e))
            continue;
        if (seen++ >= d->play.streams)
            place = vs_rand_below(&d->rand, seen);
        if (place >= d->play.streams)
            continue;
        free(d->drawn[place]);
        d->drawn[place] = strdup(e->fts_path);
        d->play.files[place] = d->drawn[place];
    }
    if (tree != NULL)
        fts_close(tree);
    d->play.file_count = (unsigned)(seen < d->play.streams ? seen : d->play.streams);
    for (unsigned i = 0; i < d->play.file_count; i++)
        if (d->drawn[i] == NULL)
            return cli_fail("out of memory");
    return seen > 0 ? 0
                    : cli_fail("%s has no video of 1 MiB or more to play; copy one into its inbox",
                               d->mount);
}

/* ---- the drill ---- */

static int begin(struct drill_run *d, int fd)
{
    CLI_AUTO_JSON struct vs_json *command = cli_request("drill", NULL);
    struct vs_json *faults = vs_json_array();
    uint64_t seconds = d->seconds + vs_timeout_ms(LATE_MS) / 1000;

    for (unsigned i = 0; i < d->fault_count; i++)
        vs_json_add_text(faults, d->faults[i]);
    vs_json_set(command, "faults", faults);
    vs_json_set_u64(command, "seconds", seconds < DRILL_SECONDS_MAX ? seconds : DRILL_SECONDS_MAX);
    vs_json_set_bool(command, "real", d->is_real);
    return cli_control_ask(fd, d->mount, command, NULL);
}

static void report_replicas(struct drill_run *d)
{
    struct vs_json *replicas = vs_json_array();

    for (unsigned i = 0; i < d->replica_count; i++)
        vs_json_add_text(replicas, d->replicas[i]);
    vs_json_set(d->bench.report.root, "replicas", replicas);
    for (unsigned i = 0; i < d->replica_count && !d->play.json; i++)
        printf("%s%s%s", i == 0 ? "metadata replicas: " : " ", d->replicas[i],
               i + 1 == d->replica_count ? "\n" : "");
}

static void report_stores(struct drill_run *d, const struct vs_json *answer)
{
    struct vs_json *root = d->bench.report.root, *faults = vs_json_array();

    for (unsigned i = 0; i < d->fault_count; i++)
        vs_json_add_text(faults, d->faults[i]);
    vs_json_set(root, "faults", faults);
    vs_json_set_u64(root, "seed", d->seed);
    vs_json_set_bool(root, "real", d->is_real);
    if (!d->is_real) {
        vs_json_set_u64(root, "reads_of_faulty_stores",
                        cli_number(answer, "reads_of_faulty_stores"));
        vs_json_set_u64(root, "reads_failed", cli_number(answer, "reads_failed"));
    }
    vs_json_set_u64(root, "rebuilt_bytes", cli_number(answer, "rebuilt_bytes"));
    if (d->play.json)
        return;
    printf("\nnodes:");
    for (unsigned i = 0; i < d->fault_count; i++)
        printf(" %s", d->faults[i]);
    printf(" (--seed %llu)\n", (unsigned long long)d->seed);
    if (!d->is_real)
        printf("  %llu requests hit these faults\n", cli_number(answer, "reads_of_faulty_stores"));
    printf("  %.1f MB were reconstructed from other nodes\n",
           (double)cli_number(answer, "rebuilt_bytes") / 1e6);
}

/* Report whether viewers would have noticed. `played` is the result of the players. Returns the
 * exit code. */
static int judge(struct drill_run *d, int played, const struct vs_json *answer)
{
    unsigned long long stalls = cli_number(d->bench.report.test, "rebuffers");
    unsigned long long failed = cli_number(answer, "reads_failed");
    bool is_passed = played == 0 && stalls == 0 && failed == 0;

    if (played == -EINTR)
        return cli_fail("interrupted; the faults have been cleared");
    if (played == 0 && !d->is_real && cli_number(answer, "reads_of_faulty_stores") == 0)
        return cli_fail("inconclusive: no player read from these nodes; choose others, or play "
                        "more videos (--streams)");
    report_stores(d, answer);
    if (d->is_real)
        report_replicas(d);
    vs_json_set_bool(d->bench.report.root, "passed", is_passed);
    if (played < 0)
        cli_fail("%s", d->bench.why);
    if (report_finish(&d->bench.report) < 0)
        return cli_fail("out of memory");
    if (!d->play.json && is_passed)
        puts("passed: no playback stalls, and no data is lost without these nodes");
    else if (!d->play.json)
        printf("FAILED: %llu playback stalls, %llu reads needed the missing nodes\n", stalls,
               failed);
    return is_passed ? 0 : CLI_DEGRADED;
}

/* Play the films, with real faults if they are wanted. Returns the exit code; *ret_played is the
 * result of the players. */
static int play(struct drill_run *d, int *ret_played)
{
    struct drill_real real = { .cluster = d->cluster,
                               .count = d->fault_count,
                               .after_ms = d->seconds * 1000 / REAL_SHARE,
                               .last_ms = d->seconds * 1000 / REAL_SHARE * (REAL_SHARE - 2) };
    int r = 0;

    for (unsigned i = 0; i < d->fault_count; i++)
        real.faults[i] = d->faults[i];
    for (unsigned i = 0; i < d->replica_count; i++)
        real.faults[real.count++] = d->replicas[i];
    /* This may take long, so the timer of real faults starts after it. */
    if (bench_play_prepare(&d->bench) < 0)
        return cli_fail("%s", d->bench.why);
    if (d->is_real)
        r = drill_real_start(&real);
    if (r != 0)
        return r;
    *ret_played = bench_play(&d->bench);
    return d->is_real ? drill_real_end(&real) : 0;
}

static int drill(struct drill_run *d)
{
    VS_AUTO_FD int fd = cli_open_control(d->mount, "control", O_RDWR);
    CLI_AUTO_JSON struct vs_json *end = cli_request("drill-end", NULL), *answer = NULL;
    int r = fd >= 0 ? begin(d, fd) : 1, played = 0;

    if (r != 0)
        return r;
    d->bench.o = &d->play;
    report_open(&d->bench.report, d->play.json);
    r = play(d, &played);
    if (r == 0)
        r = cli_control_ask(fd, d->mount, end, &answer);
    if (r == 0)
        r = judge(d, played, answer);
    report_close(&d->bench.report);
    return r;
}

int cli_drill(struct cli_args *a)
{
    VS_AUTO_FREE struct drill_run *d = calloc(1, sizeof(*d));
    int r;

    if (d == NULL)
        return cli_fail("out of memory");
    bench_stop_on_signals();
    r = take_args(d, a);
    if (r == 0)
        r = look(d);
    if (r == 0 && d->play.file_count == 0)
        r = draw_films(d);
    if (r == 0)
        r = drill(d);
    for (unsigned i = 0; i < BENCH_STREAMS_MAX; i++)
        free(d->drawn[i]);
    free(d->cluster);
    return r;
}

/* sim-retention: lives a year for each library, incident and speed, and prints two tables.
 *
 *   sim-retention SEED [INCIDENT]    exits with 1 if an oracle fails
 *   sim-retention SEED YEAR          traces the year with this number
 *   sim-retention --mutants          exits with 1 unless each deliberate error fails its oracle */
#include "common/base/mix.h"
#include "tests/retention/year.h"
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIBRARIES     18
#define LIBRARY_CELLS (YEAR_INCIDENTS * YEAR_SPEEDS)
#define CELLS         (LIBRARIES * LIBRARY_CELLS)
#define DAY_S         86400.0

int px_mutant;

struct row {
    unsigned years, failed[YEAR_ORACLES];
    unsigned ordinary_alarms_max, years_with_alarm;
    int64_t alarm_delay_max_s, shortest_stay_s;
    uint64_t early, early_unread, early_on_full_disks, ordinary_refusals;
};

static struct year_setting library_setting(unsigned library)
{
    static const unsigned terabytes[] = { 1, 20, 100 }, percent_full[] = { 50, 80, 97 };

    return (struct year_setting){ .terabytes = terabytes[library / 6],
                                  .percent_full = percent_full[library / 2 % 3],
                                  .has_recorder = library % 2 };
}

static void name_library(unsigned library, char name[32])
{
    const struct year_setting s = library_setting(library);

    snprintf(name, 32, "%u TB, %u %%%s", s.terabytes, s.percent_full,
             s.has_recorder ? ", recorder" : "");
}

/* A year without an incident has no speed, so each gives it another seed. */
static struct year_setting cell_setting(uint64_t seed, unsigned cell)
{
    struct year_setting s = library_setting(cell / LIBRARY_CELLS);

    s.incident = cell % LIBRARY_CELLS / YEAR_SPEEDS;
    s.duration_s = year_speeds_s[cell % YEAR_SPEEDS];
    s.seed = vs_mix64(seed * (uint64_t)CELLS + cell);
    return s;
}

static void add_year(struct row *row, const struct year_setting *s, const struct year_result *r)
{
    if (row->years++ == 0 || r->shortest_stay_s < row->shortest_stay_s)
        row->shortest_stay_s = r->shortest_stay_s;
    for (unsigned n = 0; n < YEAR_ORACLES; n++)
        row->failed[n] += r->violations[n] > 0;
    row->years_with_alarm += r->alarm_delay_s >= 0;
    if (r->alarm_delay_s > row->alarm_delay_max_s)
        row->alarm_delay_max_s = r->alarm_delay_s;
    row->early += r->early;
    row->early_unread += r->early_unread;
    row->early_on_full_disks += r->early_on_full_disks;
    if (!incident_is_harmless(s->incident))
        return;
    row->ordinary_refusals += r->refused_writes;
    if (r->alarms > row->ordinary_alarms_max)
        row->ordinary_alarms_max = r->alarms;
}

static void print_row_start(const char *name, const struct row *row)
{
    printf("| %-25s | %3u | %u, %u, %u | ", name, row->years, row->failed[0], row->failed[1],
           row->failed[2]);
}

static void print_tables(const struct row *libraries, const struct row *incidents)
{
    char name[32];

    puts("| library | years | failed oracle 1, 2, 3 | shortest stay, days | gone early | "
         "report unread | disks filled | alarms without a disaster | writes refused without one |");
    for (unsigned n = 0; n < LIBRARIES; n++) {
        const struct row *row = &libraries[n];

        name_library(n, name);
        print_row_start(name, row);
        printf("%5.1f | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %u | %" PRIu64 " |\n",
               (double)row->shortest_stay_s / DAY_S, row->early, row->early_unread,
               row->early_on_full_disks, row->ordinary_alarms_max, row->ordinary_refusals);
    }
    puts("\n| incident | years | failed oracle 1, 2, 3 | with an alarm | latest alarm, hours |");
    for (unsigned n = 0; n < YEAR_INCIDENTS; n++) {
        if (incidents[n].years == 0)
            continue;
        print_row_start(incident_name(n), &incidents[n]);
        printf("%u | %.1f |\n", incidents[n].years_with_alarm,
               (double)incidents[n].alarm_delay_max_s / DAY_S * 24);
    }
}

static int run_matrix(uint64_t seed, const char *only)
{
    struct row libraries[LIBRARIES] = { 0 }, incidents[YEAR_INCIDENTS] = { 0 };
    unsigned failed = 0;
    char name[32];

    for (unsigned cell = 0; cell < CELLS; cell++) {
        const unsigned library = cell / LIBRARY_CELLS;
        const struct year_setting s = cell_setting(seed, cell);
        const unsigned incident = s.incident;
        struct year_result r;

        if (only != NULL && strcmp(only, incident_name(incident)) != 0)
            continue;
        year_live(&s, &r);
        add_year(&libraries[library], &s, &r);
        add_year(&incidents[incident], &s, &r);
        name_library(library, name);
        for (unsigned n = 0; n < YEAR_ORACLES; n++) {
            if (r.violations[n] > 0)
                printf("year %u: %s, %s in %" PRId64 " s: %s\n", cell, name,
                       incident_name(incident), s.duration_s, r.first_violation[n]);
        }
        failed += year_violation(&r) != NULL;
    }
    if (libraries[0].years == 0) {
        fprintf(stderr, "There is no incident %s.\n", only);
        return 2;
    }
    print_tables(libraries, incidents);
    return failed > 0;
}

static bool mutant_fails_oracle(unsigned oracle)
{
    for (unsigned cell = 0; cell < CELLS; cell += YEAR_SPEEDS - 1) {
        const struct year_setting s = cell_setting(1, cell);
        struct year_result r;

        year_live(&s, &r);
        if (r.violations[oracle - 1] > 0) {
            puts(r.first_violation[oracle - 1]);
            return true;
        }
    }
    puts("NOT FOUND");
    return false;
}

static int run_mutants(void)
{
    static const struct {
        int number;
        unsigned oracle;
        const char *error;
    } mutants[] = {
        { 101, 1, "last copies have no week" },
        { 102, 1, "last copies need no report" },
        { 103, 2, "replaced content never gives way" },
        { 104, 2, "nothing is turnover" },
        { 104, 3, "nothing is turnover" },
        { 105, 3, "a successor must have the same name" },
    };
    bool are_found = true;

    for (size_t n = 0; n < sizeof(mutants) / sizeof(*mutants); n++) {
        px_mutant = mutants[n].number;
        printf("%d, %s: ", px_mutant, mutants[n].error);
        are_found &= mutant_fails_oracle(mutants[n].oracle);
    }
    return !are_found;
}

static int trace_year(uint64_t seed, unsigned cell)
{
    struct year_setting s = cell_setting(seed, cell % CELLS);
    struct year_result r;

    s.is_traced = true;
    year_live(&s, &r);
    return year_violation(&r) != NULL;
}

int main(int argc, char **argv)
{
    char *end = NULL;

    if (argc == 2 && strcmp(argv[1], "--mutants") == 0)
        return run_mutants();

    const uint64_t seed = argc > 1 ? strtoull(argv[1], &end, 10) : 0;

    if (end == NULL || *end != '\0' || argc > 3) {
        fputs("usage: sim-retention SEED [INCIDENT | YEAR] | --mutants\n", stderr);
        return 2;
    }
    if (argc == 3 && isdigit((unsigned char)argv[2][0]))
        return trace_year(seed, (unsigned)strtoul(argv[2], NULL, 10));
    return run_matrix(seed, argv[2]);
}

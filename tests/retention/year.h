/* year: one simulated year of a library, determined by its setting. */
#ifndef VS_TESTS_RETENTION_YEAR_H
#define VS_TESTS_RETENTION_YEAR_H

#include <stdint.h>

#define YEAR_ORACLES   3
#define YEAR_INCIDENTS 15 /* 0 is none */
#define YEAR_SPEEDS    5

struct year_setting {
    unsigned terabytes, percent_full;
    bool has_recorder;
    unsigned incident;
    int64_t duration_s; /* of the incident */
    uint64_t seed;
    bool is_traced; /* Each alarm and violation is printed. */
};

struct year_result {
    uint64_t violations[YEAR_ORACLES];
    char first_violation[YEAR_ORACLES][200];
    uint64_t records, examinations;
    unsigned alarms, reports;
    int64_t alarm_delay_s;   /* from the incident's first loss; -1: it raised no alarm */
    int64_t shortest_stay_s; /* of a last copy; INT64_MAX: none has gone */
    /* Last copies that went before their year; those of them whose report was still unread; and
     * those on a half-full library whose disks had filled up. */
    uint64_t early, early_unread, early_on_full_disks;
    uint64_t refused_writes;
};

extern const int64_t year_speeds_s[YEAR_SPEEDS];

const char *incident_name(unsigned incident);
bool incident_is_harmless(unsigned incident);

void year_live(const struct year_setting *setting, struct year_result *ret);
/* Return the first violation, or NULL. */
const char *year_violation(const struct year_result *r);

#endif

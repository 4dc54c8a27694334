/* samples: times, files and items for the tests of the retention rules. */
#ifndef VS_TESTS_UNIT_META_RETENTION_SAMPLES_H
#define VS_TESTS_UNIT_META_RETENTION_SAMPLES_H

#include "meta/retention/successor.h"
#include <string.h>

#define HOUR    RETENTION_HOUR_S
#define DAY     RETENTION_DAY_S
#define WEEK    RETENTION_WEEK_S
#define T0      (20000 * DAY) /* a midnight, at which the samples leave the library */
#define GIB     (UINT64_C(1) << 30)
#define FILM_MS 6000000

static inline struct retention_file sample_file(const char *name, enum retention_format format,
                                                int64_t written_s)
{
    const bool plays = format == RETENTION_FORMAT_VIDEO || format == RETENTION_FORMAT_AUDIO;

    return (struct retention_file){ .name = name,
                                    .name_len = strlen(name),
                                    .size = GIB,
                                    .duration_ms = plays ? FILM_MS : 0,
                                    .written_s = written_s,
                                    .mtime_s = written_s,
                                    .format = format };
}

static inline struct retention_record sample_loss(const char *name, enum retention_format format,
                                                  int64_t age_s)
{
    return (struct retention_record){
        .seq = 1, .bytes = GIB, .left_s = T0, .file = sample_file(name, format, T0 - age_s)
    };
}

static inline struct retention_candidate sample_arrival(const char *name,
                                                        enum retention_format format)
{
    return (struct retention_candidate){ .file = sample_file(name, format, T0), .arrived_s = T0 };
}

static inline struct retention_item sample_item(enum retention_class class, int64_t since_s,
                                                uint64_t bytes)
{
    return (struct retention_item){ .bytes = bytes, .since_s = since_s, .class = class };
}

#endif

/* time_span: a duration in words, rounded to one unit. Pure. */
#ifndef VS_COMMON_BASE_TIME_SPAN_H
#define VS_COMMON_BASE_TIME_SPAN_H

#include <stdint.h>

#define TIME_SPAN_BYTES 32

/* Write "42 seconds", "9 hours" or "14 months". A unit is used from two of it on. Returns `ret`. */
const char *time_span_text(uint64_t seconds, char ret[TIME_SPAN_BYTES]);

#endif

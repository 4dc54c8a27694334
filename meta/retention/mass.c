/* mass: see the header. */
#include "meta/retention/mass.h"

#define MEDIA_FILES_MIN 100
#define MEDIA_SHARE     20 /* They are at least one in so many files. */
#define HALF_FILES_MIN  20
#define HALF_BYTES_MIN  (UINT64_C(1) << 30)

void retention_stock_add(struct retention_stock *s, const struct retention_item *item)
{
    if (!item->is_in_stock)
        return;
    retention_window_add(&s->all, item->since_s, item->bytes);
    if (item->is_media)
        retention_window_add(&s->media, item->since_s, item->bytes);
}

int64_t retention_stock_begin(int64_t now_s)
{
    return (now_s - RETENTION_MONTH_S) / RETENTION_DAY_S * RETENTION_DAY_S;
}

bool retention_stock_is_mass(const struct retention_stock *s, struct retention_tally remaining,
                             int64_t now_s)
{
    const int64_t begin_s = retention_stock_begin(now_s);
    const struct retention_tally all = retention_window_sum(&s->all, begin_s);
    const uint64_t media_files = retention_window_sum(&s->media, begin_s).files;
    const bool is_many = media_files >= MEDIA_FILES_MIN &&
                         media_files >= (remaining.files + all.files) / MEDIA_SHARE;
    const bool is_half =
        all.files >= HALF_FILES_MIN && all.bytes >= HALF_BYTES_MIN && all.bytes >= remaining.bytes;

    return is_many || is_half;
}

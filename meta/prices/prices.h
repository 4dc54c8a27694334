/* prices: what the stores cost, as settings that the metadata keeps for all mounts, and the sum for
 * what was counted.
 *
 * Happy path: nobody has set a price, and all is 0. Failure: a value that is refused changes
 * nothing, and `why` says what is wrong.
 *
 * Threads: any; reading and changing wait for the metadata. */
#ifndef VS_META_PRICES_PRICES_H
#define VS_META_PRICES_PRICES_H

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "meta/client/client.h"

/* The extended attribute of the root folder that has the settings. */
#define PRICES_XATTR          "user.vstack.prices"
#define PRICES_CURRENCY_BYTES 9
#define PRICES_GB             1e9     /* bytes, as providers count */
#define PRICES_MONTH_S        2.592e6 /* 30 days */
#define PRICES_HOUR_S         3600.0

struct prices {
    double write_1000, read_1000; /* for 1,000 requests */
    double out_gb;                /* for a GB that a store sends */
    double month_gb;              /* for a GB that is stored for a month */
    char currency[PRICES_CURRENCY_BYTES];
};

int prices_read(struct meta_client *meta, struct prices *ret);
/* Change the settings that are members of `changes`, texts or numbers. -EINVAL: see `why`; other
 * errors are those of the metadata, with `why` empty. */
int prices_change(struct meta_client *meta, const struct vs_clock *clock,
                  const struct vs_json *changes, struct prices *ret, char why[VS_WHY_BYTES]);
struct vs_json *prices_json(const struct prices *p);

/* What a store was asked for, and what it holds. */
struct price_use {
    uint64_t writes, reads;
    uint64_t out_bytes, stored_bytes;
};
/* The price of the requests and of the bytes that were sent, without what is stored. */
double prices_of_requests(const struct prices *p, const struct price_use *use);
/* The price of a month in which all goes on as in these `seconds`. Less than an hour counts as one:
 * a single film says little about a month. */
double prices_of_month(const struct prices *p, const struct price_use *use, double seconds);

#endif

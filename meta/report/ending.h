/* ending: certificates that end soon, as metadata replicas see them: they know the certificate of
 * each member that is connected to them.
 *
 * Members renew their certificates long before, so one that ends soon means that somebody must act.
 *
 * No I/O. Threads: any. */
#ifndef VS_META_REPORT_ENDING_H
#define VS_META_REPORT_ENDING_H

#include "common/base/json.h"
#include "common/http/identity.h"

#define ENDING_S   (INT64_C(14) * 86400) /* how long before its end a certificate is reported */
#define ENDING_MAX 8                     /* so many are named */

struct ending {
    unsigned count;
    struct http_member member[ENDING_MAX]; /* only `name` and `ends_s` */
};

/* Add them to the report of a replica, and read them from it. */
void ending_to_json(const struct ending *e, struct vs_json *report);
void ending_from_json(const struct vs_json *report, struct ending *ret);

/* Add to `all` those of `e` that it lacks. */
void ending_add(struct ending *all, const struct ending *e);

#endif

/* Counts failures, and derives delays from them. */
#include "fs/web/attempts.h"

#include "common/base/sha.h"

#include <stdio.h>
#include <string.h>

struct rule {
    uint32_t free_count;
    int64_t delay_s_max;
};
static const struct rule name_rule = { .free_count = 3, .delay_s_max = 900 };
/* Many people may share one address. */
static const struct rule address_rule = { .free_count = 20, .delay_s_max = 60 };

/* `name` is "" for all names of an address. */
static uint64_t digest(const char *name, const char *address)
{
    uint8_t all[VS_SHA256_BYTES];
    char text[256];
    uint64_t ret;

    /* An address has no blanks, so it ends at the first one. */
    snprintf(text, sizeof(text), "%.64s %.128s", address, name);
    vs_sha256(text, strlen(text), all);
    memcpy(&ret, all, sizeof(ret));
    return ret | 1;
}

static struct attempt *find(struct attempts *a, uint64_t who)
{
    for (struct attempt *i = a->v; i < a->v + ATTEMPTS_MAX; i++)
        if (i->who == who)
            return i;
    return NULL;
}

static int64_t delay_ns(const struct attempt *i, const struct rule *rule, int64_t now_ns)
{
    int64_t s;

    if (i == NULL || i->count < rule->free_count || now_ns - i->last_ns > ATTEMPTS_FORGET_NS)
        return 0;
    s = i->count - rule->free_count < 32 ? INT64_C(1) << (i->count - rule->free_count)
                                         : rule->delay_s_max;
    s = s < rule->delay_s_max ? s : rule->delay_s_max;
    return i->last_ns + s * 1000000000 > now_ns ? i->last_ns + s * 1000000000 - now_ns : 0;
}

static void count(struct attempts *a, struct attempt *i, uint64_t who, int64_t now_ns)
{
    if (i == NULL) {
        i = &a->v[0];
        for (struct attempt *other = a->v; other < a->v + ATTEMPTS_MAX && i->who != 0; other++)
            if (other->who == 0 || other->last_ns < i->last_ns)
                i = other;
        *i = (struct attempt){ .who = who };
    }
    if (now_ns - i->last_ns > ATTEMPTS_FORGET_NS)
        i->count = 0;
    i->count++;
    i->last_ns = now_ns;
}

int64_t attempts_begin(struct attempts *a, const char *name, const char *address, int64_t now_ns)
{
    uint64_t with_name = digest(name, address), any = digest("", address);
    int64_t one = delay_ns(find(a, with_name), &name_rule, now_ns);
    int64_t other = delay_ns(find(a, any), &address_rule, now_ns);

    if (one > 0 || other > 0)
        return one > other ? one : other;
    count(a, find(a, with_name), with_name, now_ns);
    count(a, find(a, any), any, now_ns);
    return 0;
}

void attempts_succeed(struct attempts *a, const char *name, const char *address)
{
    struct attempt *with_name = find(a, digest(name, address)), *any = find(a, digest("", address));

    if (with_name != NULL)
        *with_name = (struct attempt){ .who = 0 };
    if (any != NULL && any->count > 0)
        any->count--;
}

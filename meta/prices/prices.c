/* prices: settings as one JSON text, and some multiplications. */
#include "meta/prices/prices.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/client/root_attr.h"
#include <math.h>
#include <stddef.h>
#include <string.h>

#define PRICE_MAX 1e6

static const struct {
    const char *name;
    size_t at;
} numbers[] = {
    { "write_1000", offsetof(struct prices, write_1000) },
    { "read_1000", offsetof(struct prices, read_1000) },
    { "out_gb", offsetof(struct prices, out_gb) },
    { "month_gb", offsetof(struct prices, month_gb) },
};
#define NUMBERS (sizeof(numbers) / sizeof(numbers[0]))

static double *number_of(struct prices *p, size_t i)
{
    return (double *)(void *)((char *)p + numbers[i].at);
}

struct vs_json *prices_json(const struct prices *p)
{
    struct prices copy = *p;
    struct vs_json *j = vs_json_object();

    for (size_t i = 0; i < NUMBERS; i++)
        vs_json_set_double(j, numbers[i].name, *number_of(&copy, i));
    vs_json_set_text(j, "currency", p->currency);
    return j;
}

/* A decimal number, as people write it. */
static int price_parse(const char *text, double *ret)
{
    char *end;
    double v;

    if (strspn(text, "0123456789.") != strlen(text) || text[0] == '\0')
        return -EINVAL;
    v = strtod(text, &end);
    if (*end != '\0' || !isfinite(v) || v > PRICE_MAX)
        return -EINVAL;
    *ret = v;
    return 0;
}

/* Apply one member of the changes, if it is there. */
static int price_change(struct prices *p, size_t i, const struct vs_json *changes,
                        char why[VS_WHY_BYTES])
{
    const char *text = vs_json_get_text(changes, numbers[i].name);
    double v = 0;
    int r;

    if (text != NULL)
        r = price_parse(text, &v);
    else
        r = vs_json_get_double(changes, numbers[i].name, &v);
    if (r == -ENOENT)
        return 0;
    if (r < 0 || v < 0 || v > PRICE_MAX)
        return vs_explain(-EINVAL, why, "%s=%.40s: a price must be a number such as 0.005",
                          numbers[i].name, text != NULL ? text : "?");
    *number_of(p, i) = v;
    return 0;
}

static int currency_change(struct prices *p, const struct vs_json *changes, char why[VS_WHY_BYTES])
{
    const char *text = vs_json_get_text(changes, "currency");

    if (text == NULL)
        return 0;
    for (const char *c = text; *c != '\0'; c++)
        if ((unsigned char)*c <= ' ' || *c == 0x7f || c - text >= PRICES_CURRENCY_BYTES - 1)
            return vs_explain(-EINVAL, why,
                              "currency=%.40s: must be one word of at most %d letters, such as EUR",
                              text, PRICES_CURRENCY_BYTES - 1);
    memcpy(p->currency, text, strlen(text) + 1);
    return 0;
}

static int prices_apply(struct prices *p, const struct vs_json *changes, char why[VS_WHY_BYTES])
{
    const char *known[NUMBERS + 1] = { [NUMBERS] = "currency" }, *unknown;
    int r = 0;

    for (size_t i = 0; i < NUMBERS; i++)
        known[i] = numbers[i].name;
    unknown = vs_json_unknown_key(changes, known, NUMBERS + 1);
    if (unknown != NULL)
        return vs_explain(-EINVAL, why,
                          "%.40s is not a price setting; use write_1000, read_1000, out_gb, "
                          "month_gb or currency",
                          unknown);
    for (size_t i = 0; i < NUMBERS && r == 0; i++)
        r = price_change(p, i, changes, why);
    return r < 0 ? r : currency_change(p, changes, why);
}

int prices_read(struct meta_client *meta, struct prices *ret)
{
    struct vs_buf text = { 0 };
    char why[VS_WHY_BYTES];
    struct vs_json *j = NULL;
    int r = root_attr_read(meta, PRICES_XATTR, &text);

    if (r == 0) {
        *ret = (struct prices){ .read_1000 = 0 };
        if (text.len > 0 && vs_json_parse((const char *)text.data, text.len, &j) == 0)
            (void)prices_apply(ret, j, why); /* a newer version may know more */
        vs_json_free(j);
    }
    vs_buf_close(&text);
    return r;
}

int prices_change(struct meta_client *meta, const struct vs_clock *clock,
                  const struct vs_json *changes, struct prices *ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    struct prices p;
    struct vs_json *j;
    int r;

    why[0] = '\0';
    r = prices_read(meta, &p);
    if (r == 0)
        r = prices_apply(&p, changes, why);
    if (r < 0)
        return r;
    j = prices_json(&p);
    text = vs_json_print(j, false);
    vs_json_free(j);
    if (text == NULL)
        return -ENOMEM;
    r = root_attr_write(meta, clock, PRICES_XATTR, text, strlen(text), 0);
    if (r == 0)
        *ret = p;
    return r;
}

double prices_of_requests(const struct prices *p, const struct price_use *use)
{
    return ((double)use->writes * p->write_1000 + (double)use->reads * p->read_1000) / 1000 +
           (double)use->out_bytes / PRICES_GB * p->out_gb;
}

double prices_of_month(const struct prices *p, const struct price_use *use, double seconds)
{
    double stored = (double)use->stored_bytes / PRICES_GB * p->month_gb;

    if (seconds < PRICES_HOUR_S)
        seconds = PRICES_HOUR_S;
    return stored + prices_of_requests(p, use) * PRICES_MONTH_S / seconds;
}

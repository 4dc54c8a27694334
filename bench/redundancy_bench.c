/* redundancy_bench: months of a video library, in virtual time: what adaptive redundancy
 * (meta/model/redundancy.h) costs and saves.
 *
 * 1,000 films of 4 GiB each get 100,000 views, drawn by Zipf's law: film r is watched 1/r as often
 * as the first one. Once they come within a year; once within 30 days, and then nobody watches for
 * 90 days. The rules are asked each hour, and the daily limit holds. The same seed gives the same
 * figures on any machine. */
#include "bench/bench.h"
#include "common/base/rand.h"
#include "meta/model/redundancy.h"

#include <stdio.h>
#include <stdlib.h>

#define FILMS      1000
#define VIEWS      100000
#define FILM_BYTES (UINT64_C(4) << 30)
#define SEED       1

struct film {
    struct views views;
    struct vs_redundancy red;
    unsigned changes;
};

static const struct vs_redundancy usual = { VS_RED_RS, 3, 2 };
static const struct redundancy_domains domains = { .of = { 5 } };

static double stored(const struct vs_redundancy *red)
{
    return (double)FILM_BYTES * (red->k + red->m) / red->k;
}

/* The film that a number of 0 .. 1 draws. */
static unsigned draw(const double sums[FILMS], double at)
{
    unsigned low = 0, high = FILMS - 1;

    while (low < high) {
        unsigned middle = (low + high) / 2;

        if (sums[middle] < at * sums[FILMS - 1])
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct replay {
    struct film films[FILMS];
    double sums[FILMS];
    struct redundancy_day day;
    unsigned hot_views, changes;
    double moved, stored_hours, fullest;
};

/* Give each film the form that it should have, as far as the day allows. */
static void recode(struct replay *r, const struct redundancy_rules *rules, int64_t now_s)
{
    double total = 0;

    for (unsigned i = 0; i < FILMS; i++) {
        struct film *f = &r->films[i];
        struct redundancy_wish wish = { .heat = (uint8_t)redundancy_heat(rules, &f->views, now_s) };
        const struct vs_form has = { .red = f->red };
        struct vs_redundancy red = redundancy_form(rules, &wish, &has, &domains).red;

        if (!vs_redundancy_same(&red, &f->red) && redundancy_day_allows(&r->day, rules, now_s)) {
            f->red = red;
            f->changes++;
            r->changes++;
            r->day.bytes += (uint64_t)stored(&red);
            r->moved += stored(&red);
        }
        total += stored(&f->red);
    }
    r->stored_hours += total;
    r->fullest = total > r->fullest ? total : r->fullest;
}

static void watch(struct replay *r, struct vs_rand *rand, int64_t now_s, unsigned view)
{
    struct film *f = &r->films[draw(r->sums, (double)vs_rand_below(rand, 1u << 30) / (1u << 30))];
    struct vs_id report = vs_id_make(1, 1, view + 1, VS_ID_CHUNK);

    views_add(&f->views, &report, 1, now_s);
    r->hot_views += f->red.kind == VS_RED_REPLICATE;
}

static void line(const char *name, const char *what, double value, const char *unit)
{
    char text[64];

    snprintf(text, sizeof(text), "redundancy_%s_%s", name, what);
    bench_line(text, value, unit);
}

static void report(const struct replay *r, const char *name, int64_t hours)
{
    const double copies = 3.0 * FILMS * (double)FILM_BYTES, gib = (double)(UINT64_C(1) << 30);
    unsigned most = 0;

    for (unsigned i = 0; i < FILMS; i++)
        most = r->films[i].changes > most ? r->films[i].changes : most;
    line(name, "views_on_copies", 100.0 * r->hot_views / VIEWS, "%");
    line(name, "recoded", r->changes, "times");
    line(name, "recoded_one_film", most, "times");
    line(name, "written", r->moved / gib, "GiB");
    line(name, "saved", 100 * (1 - r->stored_hours / (double)hours / copies), "%");
    line(name, "saved_at_least", 100 * (1 - r->fullest / copies), "%");
}

/* All views come within the first `days`, evenly. */
static void replay(const char *name, int64_t days, int64_t silent_days)
{
    const int64_t watched = days * 24, hours = watched + silent_days * 24;
    struct replay *r = calloc(1, sizeof(*r));
    struct vs_rand rand;
    unsigned view = 0;

    if (r == NULL)
        bench_die("out of memory");
    vs_rand_init(&rand, SEED);
    for (unsigned i = 0; i < FILMS; i++) {
        r->films[i].red = usual;
        r->sums[i] = 1.0 / (i + 1) + (i > 0 ? r->sums[i - 1] : 0);
    }
    for (int64_t hour = 0; hour < hours; hour++) {
        for (; view < VIEWS && view < VIEWS * (hour + 1) / watched; view++)
            watch(r, &rand, hour * 3600, view);
        recode(r, &redundancy_rules_default, hour * 3600);
    }
    report(r, name, hours);
    free(r);
}

int main(void)
{
    replay("year", 365, 0);
    replay("month", 30, 90);
    return 0;
}

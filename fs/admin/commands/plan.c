/* vstackfs plan: prints the comparison of schemes (fs/admin/commands/plan.h) as a table or as JSON.
 */
#include "fs/admin/commands/plan.h"
#include "common/base/cleanup.h"
#include "meta/model/redundancy.h"
#include <stdio.h>

static struct vs_json *scheme_json(const struct plan_disks *d, const struct plan_scheme *s)
{
    struct vs_json *j = vs_json_object();
    char text[VS_FORM_BYTES];

    vs_redundancy_to_text(&s->red, text);
    vs_json_set_text(j, "redundancy", text);
    vs_json_set_u64(j, "capacity_bytes", s->capacity_bytes);
    vs_json_set_u64(j, "survives", s->survives);
    vs_json_set_bool(j, "has_spare", s->has_spare);
    vs_json_set_double(j, "whole_share", s->whole_share);
    vs_json_set_u64(j, "disks_per_playback", s->red.k);
    vs_json_set_u64(j, "memory_bytes", s->memory_bytes);
    vs_json_set_bool(j, "default", s->is_default);
    vs_json_set_bool(j, "current", s->is_current);
    if (d->has_data)
        vs_json_set_bool(j, "fits", s->fits);
    return j;
}

static int print_json(const struct plan_disks *d, const struct plan *p)
{
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();
    struct vs_json *list = vs_json_array();
    char text[VS_FORM_BYTES];

    vs_json_set_u64(j, "nodes", d->count);
    vs_json_set_u64(j, "disks", p->physical_disks);
    if (d->has_data)
        vs_json_set_u64(j, "data_bytes", d->data_bytes);
    for (unsigned i = 0; i < p->count; i++)
        vs_json_add(list, scheme_json(d, &p->schemes[i]));
    vs_json_set(j, "schemes", list);
    if (p->recommended != NULL) {
        vs_redundancy_to_text(&p->recommended->red, text);
        vs_json_set_text(j, "recommended", text);
    } else {
        vs_json_set_null(j, "recommended");
    }
    vs_json_set_text(j, "reason", p->reason);
    return cli_print_json(j);
}

static void print_scheme(const struct plan_disks *d, const struct plan_scheme *s)
{
    char text[VS_FORM_BYTES], capacity[CLI_SIZE_BYTES], memory[CLI_SIZE_BYTES];
    unsigned permille = (unsigned)(1000 * s->whole_share + 0.5);

    permille -= permille == 1000 && s->whole_share < 1;
    vs_redundancy_to_text(&s->red, text);
    printf("%-11s %10s %8u %6s %7u.%u %% %6u %10s", text, cli_size(s->capacity_bytes, capacity),
           s->survives, s->has_spare ? "yes" : "no", permille / 10, permille % 10, s->red.k,
           cli_size(s->memory_bytes, memory));
    if (d->has_data)
        printf(" %5s", s->fits ? "yes" : "no");
    puts(s->is_current ? "  (now)" : "");
}

static void print_advice(const struct plan_disks *d, const struct plan *p)
{
    const struct plan_scheme *s = p->recommended;
    char text[VS_FORM_BYTES], mount[CLI_QUOTED_BYTES];

    if (s == NULL) {
        puts(p->reason);
        return;
    }
    vs_redundancy_to_text(&s->red, text);
    printf("recommended: %s (%s)\n", text, p->reason);
    if (d->mount[0] != '\0' ? s->is_current : s->is_default)
        return;
    printf("to use it: vstackfs redundancy config cold=%s%s", s->is_default ? "auto" : text,
           redundancy_is_single_parity(&s->red) ? " single_parity=yes" : "");
    if (d->mount[0] != '\0') {
        fputs(" --mount ", stdout);
        cli_print_escaped(cli_quote(d->mount, mount));
    }
    putchar('\n');
}

static void print_table(const struct plan_disks *d, const struct plan *p)
{
    char data[CLI_SIZE_BYTES];

    printf("%u disk%s", p->physical_disks, p->physical_disks == 1 ? "" : "s");
    if (d->has_data)
        printf(", %s of data", cli_size(d->data_bytes, data));
    if (p->physical_disks < d->count)
        printf("\nwarning: %u nodes share these disks; only `survives` counts physical disks",
               d->count);
    printf("\n\n%-11s %10s %8s %6s %11s %6s %10s%s\n", "scheme", "capacity", "survives", "spare",
           "files whole", "awake", "memory", d->has_data ? "  fits" : "");
    for (unsigned i = 0; i < p->count; i++)
        print_scheme(d, &p->schemes[i]);
    puts("\nsurvives: failed disks; spare: repair can start without a new disk;\n"
         "files whole: after one failure too many; awake: disks per playback;\n"
         "memory: for the index when the disks are full\n");
    print_advice(d, p);
}

int cli_plan(struct cli_args *a)
{
    VS_AUTO_FREE struct plan_disks *d = calloc(1, sizeof(*d));
    const int r = d != NULL ? plan_disks_find(a, d) : cli_fail("out of memory");
    struct plan p;

    if (d == NULL || r != 0)
        return r;
    plan_compare(d, &p);
    if (a->json)
        return print_json(d, &p);
    print_table(d, &p);
    return 0;
}

/* The table of layouts in docs/reference/SIZING.md is what placement, status and df do. */
#include "fs/mount/write/statfs.h"
#include "ingest/put/decide.h"
#include "meta/inventory/store_domains.h"
#include "meta/inventory/tolerance.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DISK_BYTES  (UINT64_C(1) << 30)
#define CHUNK_BYTES (6u << 20)

static struct disk {
    struct chunk_store store;
    struct store_health health;
} disks[STORE_SET_MAX];
static struct store_set set;

static void disk_health(struct chunk_store *s, struct store_health *ret)
{
    *ret = vs_container_of(s, struct disk, store)->health;
}

static void disk_stop(struct chunk_store *s)
{
    (void)s;
}

/* `layout` has the number of disks of each machine, such as "4+1+1". */
static void disks_add(const char *layout)
{
    static const struct chunk_store_ops ops = { .health = disk_health, .stop = disk_stop };

    for (size_t at = 0; at < strlen(layout); at += 2) {
        for (int left = layout[at] - '0'; left > 0; left--) {
            unsigned i = set.count;

            disks[i] = (struct disk){ .store.ops = &ops,
                                      .health = { .place = VS_PLACE_DISK,
                                                  .free_bytes = DISK_BYTES,
                                                  .device = i + 1,
                                                  .machine = at + 1 } };
            assert_int_equal(store_set_add(&set, i + 1, "n", "", 0, &disks[i].store, ""), 0);
        }
    }
}

/* Store chunks while they get this scheme, and return their bytes. */
static uint64_t fill(const struct vs_redundancy *red, struct tolerance_map *map)
{
    struct up_candidate stores[STORE_SET_MAX];
    struct up_placement p;
    uint64_t chunks = 0;

    for (unsigned i = 0; i < set.count; i++)
        stores[i] = (struct up_candidate){ .up = true,
                                           .machine = disks[i].health.machine,
                                           .free_bytes = DISK_BYTES };
    while (up_choose_stores(stores, set.count, chunks, CHUNK_BYTES, &(struct vs_form){ 0 }, false,
                            &p) == 0 &&
           vs_redundancy_same(&p.red, red)) {
        struct place_value v = { .state = PLACE_LIVE, .red = p.red };

        for (unsigned f = 0; f < p.count; f++) {
            v.frag[f].node = p.entry[f] + 1u;
            stores[p.entry[f]].free_bytes -= CHUNK_BYTES / p.red.k;
        }
        tolerance_map_add(map, &v, UINT64_MAX);
        chunks++;
    }
    return chunks * CHUNK_BYTES;
}

static void check_row(const char *layout, const char *row)
{
    static struct tolerance_map map;
    struct store_domains domains;
    struct vs_redundancy red;
    char scheme[VS_FORM_BYTES], is[128];
    uint64_t predicted;

    disks_add(layout);
    domains = store_domains(&set);
    red = store_domains_form(&domains);
    predicted = statfs_free_bytes(&set);
    tolerance_map_init(&map, &set);
    assert_in_range(fill(&red, &map), predicted / 100 * 95, predicted);
    assert_int_equal(map.of_new.machines, map.worst.machines);
    vs_redundancy_to_text(&red, scheme);
    snprintf(is, sizeof(is), "| %s | `%s` | %.2f | %.1f | %u | %u |\n", layout, scheme,
             (double)(red.k + red.m) / red.k, (double)predicted / (double)DISK_BYTES,
             map.worst.disks, map.worst.machines);
    assert_string_equal(row, is);
    store_set_close(&set);
}

static void each_layout_costs_and_survives_what_the_manual_says(void **state)
{
    FILE *page = fopen("docs/reference/SIZING.md", "re");
    char line[1024], layout[32];
    bool is_in_section = false;
    unsigned rows = 0;

    (void)state;
    assert_non_null(page);
    while (fgets(line, sizeof(line), page) != NULL) {
        if (line[0] == '#')
            is_in_section = strstr(line, "# The cost of each layout") != NULL;
        if (!is_in_section || sscanf(line, "| %31[0-9+]", layout) != 1)
            continue;
        check_row(layout, line);
        rows++;
    }
    fclose(page);
    assert_true(rows >= 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_layout_costs_and_survives_what_the_manual_says),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

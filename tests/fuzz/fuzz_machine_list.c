/* Fuzz target: the list of machines, which comes from the metadata and from other machines. No
 * value of an accepted list can break out of the settings of a unit, and the list survives printing
 * and parsing. A refusal has a sentence. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/machines/list.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_value(const char *text)
{
    VS_ASSERT(text[0] != '\0' && strpbrk(text, "\n\r\"\\$`") == NULL);
}

static void check_values(const struct machine_list *l)
{
    static struct cluster_json file;

    for (const struct machine *m = l->machines; m < l->machines + l->machine_count; m++) {
        check_value(m->name);
        check_value(m->address);
        VS_ASSERT(machine_list_find(l, m->name) == m);
    }
    for (const struct machine_disk *d = l->disks; d < l->disks + l->disk_count; d++) {
        check_value(d->id);
        check_value(d->path);
        VS_ASSERT(machine_list_disk(l, d->id) == d && machine_list_find(l, d->machine) != NULL);
    }
    machine_list_to_cluster(l, &file);
    VS_ASSERT(file.metas_count == machine_list_replica_count(l));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct machine_list list, again;
    char why[VS_WHY_BYTES] = "";
    VS_AUTO_FREE char *text = NULL;

    if (machine_list_parse(&list, (const char *)data, size, why) < 0) {
        VS_ASSERT(why[0] != '\0');
        return 0;
    }
    check_values(&list);
    if (machine_list_print(&list, &text, why) < 0) {
        VS_ASSERT(strstr(why, "is full") != NULL);
        return 0;
    }
    VS_ASSERT(machine_list_parse(&again, text, strlen(text), why) == 0);
    /* The parser clears the padding. */
    VS_ASSERT(memcmp((const uint8_t *)&list, (const uint8_t *)&again, sizeof(list)) == 0);
    return 0;
}

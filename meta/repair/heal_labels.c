/* heal_labels: keeps the labels of the disks in the metadata current (meta/report/disk_label.h).
 * That is the repair's job because it runs once per library, and hears from every node. */
#include "common/base/crc.h"
#include "meta/repair/heal_impl.h"
#include "meta/report/disk_label.h"
#include <string.h>

#define RETRY_LOOKS 30

/* Never 0, which stands for a node that has not been compared yet. */
static uint64_t digest_of_serial(const struct disk_condition *c)
{
    return UINT64_C(1) << 32 | vs_crc32c(0, c->serial, strlen(c->serial));
}

void heal_labels_update(struct heal *h, int64_t now_ns)
{
    struct store_set *stores = h->config.stores;

    if (h->fence != REPAIR_FENCE_NONE || now_ns < h->labels_at_ns)
        return;
    for (unsigned i = 0; i < stores->count; i++) {
        struct store_health health;
        uint64_t digest;

        store_set_health(stores, i, &health);
        digest = digest_of_serial(&health.condition);
        if (!store_health_is_readable(&health) || digest == h->label_digests[i])
            continue;
        if (disk_label_record(h->config.meta, h->config.clock, stores->entries[i].name,
                              &health.condition) < 0) {
            h->labels_at_ns = now_ns + RETRY_LOOKS * h->config.look_ns;
            return;
        }
        h->label_digests[i] = digest;
    }
}

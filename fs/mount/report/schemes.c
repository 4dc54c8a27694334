/* schemes: computes the capacity and the risk of each scheme that the disks allow. */
#include "fs/mount/report/schemes.h"
#include "common/base/cleanup.h"
#include "fs/mount/write/statfs.h"
#include "meta/inventory/store_domains.h"
#include "meta/tiering/redundancy_config.h"

#define IDENTITY_MASK ((UINT64_C(1) << 48) - 1) /* JSON numbers hold little more. */

struct comparison {
    struct store_domains domains;
    struct statfs_store *stores; /* as if they were empty */
    uint64_t *physical;          /* the first physical disk of each */
    unsigned count;
    struct vs_redundancy current;
    uint64_t current_bytes; /* video that is stored in the current scheme */
};

static double binomial(unsigned n, unsigned k)
{
    double result = k <= n;

    for (unsigned i = 0; i < k && k <= n; i++)
        result = result * (n - i) / (i + 1);
    return result;
}

/* This is the tail of the hypergeometric distribution. */
double schemes_loss_share(const struct vs_redundancy *red, unsigned disks, unsigned failed)
{
    const unsigned width = (unsigned)red->k + red->m;
    double sets = 0;

    if (failed >= disks || width >= disks)
        return failed > red->m;
    for (unsigned hit = red->m + 1u; hit <= failed; hit++)
        sets += binomial(width, hit) * binomial(disks - width, failed - hit);
    return sets / binomial(disks, failed);
}

/* List the nodes that take data, each with the space that its file system would have without
 * fragments. False: one is a bucket, or is not up. */
static bool list_empty_stores(struct store_set *set, unsigned entries, struct comparison *c)
{
    VS_AUTO_FREE uint64_t *used = calloc(entries + 1, sizeof(*used));

    for (unsigned i = 0; used != NULL && i < entries; i++) {
        struct store_health h;

        if (atomic_load(&set->entries[i].takes) >= STORE_TAKES_NOTHING)
            continue;
        store_set_health(set, i, &h);
        if (h.state != STORE_UP || h.place == VS_PLACE_BUCKET)
            return false;
        used[c->count] = h.payload_bytes;
        c->physical[c->count] = h.disks.count > 0 ? h.disks.id[0] : h.device;
        c->stores[c->count++] = (struct statfs_store){ store_domain(&set->entries[i], i), h.device,
                                                       h.free_bytes, h.machine };
    }
    for (unsigned i = 0; i < c->count; i++)
        for (unsigned n = 0; n < c->count; n++)
            c->stores[i].free_bytes += c->stores[n].device == c->stores[i].device ? used[n] : 0;
    for (unsigned i = 0; i < c->count && !store_domains_spread(&c->domains, &c->current); i++)
        c->stores[i].machine = 0;
    return c->count > 0;
}

static uint64_t disk_bytes(uint64_t video_bytes, const struct vs_redundancy *red)
{
    return video_bytes / red->k * ((unsigned)red->k + red->m);
}

static void add_row(const struct comparison *c, const struct vs_redundancy *red, uint64_t capacity,
                    struct vs_json *list)
{
    const uint64_t now = disk_bytes(c->current_bytes, &c->current),
                   then = disk_bytes(c->current_bytes, red);
    struct vs_json *row = vs_json_object();
    char text[VS_FORM_BYTES];

    vs_redundancy_to_text(red, text);
    vs_json_set_text(row, "redundancy", text);
    vs_json_set_u64(row, "capacity_bytes", capacity);
    vs_json_set_u64(row, "saved_bytes", now > then ? now - then : 0);
    vs_json_set_u64(row, "disks_per_playback", red->k);
    vs_json_set_double(row, "lost_share_2", schemes_loss_share(red, c->domains.usable, 2));
    vs_json_set_double(row, "lost_share_3", schemes_loss_share(red, c->domains.usable, 3));
    vs_json_add(list, row);
}

/* Offer the even values of k and the largest one. A scheme that would no longer survive the loss of
 * a machine has no capacity, and is left out. */
static struct vs_json *compare(const struct comparison *c, uint64_t capacity)
{
    const unsigned domains = c->domains.usable;
    const unsigned m =
        domains < SCHEMES_DOUBLE_PARITY_DOMAINS_MIN || redundancy_is_single_parity(&c->current) ? 1
                                                                                                : 2;
    struct vs_json *list = vs_json_array();

    add_row(c, &c->current, capacity, list);
    for (unsigned k = 2; k <= VS_EC_K_MAX && k + m <= domains; k++) {
        const struct vs_redundancy red = { VS_RED_RS, (uint8_t)k, (uint8_t)m };
        uint64_t more;

        if ((k % 2 != 0 && k + m != domains) || m * c->current.k >= c->current.m * k)
            continue;
        more = statfs_room(c->stores, c->count, &red);
        if (more > capacity)
            add_row(c, &red, more, list);
    }
    return list;
}

static struct vs_json *layout_json(const struct comparison *c)
{
    struct vs_json *layout = vs_json_object(), *nodes = vs_json_array();

    for (unsigned i = 0; i < c->count; i++) {
        struct vs_json *node = vs_json_object();

        vs_json_set_u64(node, "bytes", c->stores[i].free_bytes);
        vs_json_set_u64(node, "domain", c->stores[i].domain & IDENTITY_MASK);
        vs_json_set_u64(node, "device", c->stores[i].device & IDENTITY_MASK);
        vs_json_set_u64(node, "disk", c->physical[i] & IDENTITY_MASK);
        vs_json_set_u64(node, "machine", c->stores[i].machine & IDENTITY_MASK);
        vs_json_add(nodes, node);
    }
    vs_json_set_bool(layout, "narrow", c->domains.width < c->domains.usable);
    vs_json_set(layout, "nodes", nodes);
    return layout;
}

void schemes_add(struct vsfs *fs, const struct form_sums *forms, struct vs_json *space)
{
    const unsigned entries = fs->stores.count;
    VS_AUTO_FREE struct statfs_store *stores = calloc(entries + 1, sizeof(*stores));
    VS_AUTO_FREE uint64_t *physical = calloc(entries + 1, sizeof(*physical));
    struct comparison c = { .domains = store_domains(&fs->stores),
                            .stores = stores,
                            .physical = physical };
    const struct vs_redundancy configured = redundancy_of_new_files(fs->meta, &c.domains.known);
    const bool is_default = configured.kind == VS_RED_NONE;
    char text[VS_FORM_BYTES];

    c.current = is_default ? store_domains_form(&c.domains) : configured;
    if (!is_default) {
        vs_redundancy_to_text(&configured, text);
        vs_json_set_text(space, "configured_scheme", text);
    }
    if (stores == NULL || physical == NULL || c.current.kind == VS_RED_NONE ||
        !list_empty_stores(&fs->stores, entries, &c))
        return;
    for (unsigned i = 0; i < forms->count; i++)
        if (vs_redundancy_same(&forms->of[i].red, &c.current))
            c.current_bytes = forms->of[i].bytes;
    vs_json_set(space, "layout", layout_json(&c));
    vs_json_set(space, "schemes",
                compare(&c, is_default ? statfs_film_bytes(stores, c.count, c.domains.width,
                                                           c.domains.known.of[VS_PLACE_ANY])
                                       : statfs_room(stores, c.count, &configured)));
}

struct vs_redundancy schemes_configured(const struct vs_json *space)
{
    const char *text = vs_json_get_text(space, "configured_scheme");
    struct vs_redundancy red;

    if (text == NULL || vs_redundancy_from_text(text, &red) < 0)
        return (struct vs_redundancy){ VS_RED_NONE, 0, 0 };
    return red;
}

/* decide: decides where chunks are stored and what the answers of stores mean (see
 * ingest/put/decide.h). Failure modes: none of its own; every input gives an answer. */
#include "ingest/put/decide.h"

#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/model/placement.h"

#include <math.h>

bool up_state_may_follow(enum up_state from, enum up_state to)
{
    static const uint8_t moves[UP_ENDED + 1] = {
        [UP_QUEUED] = 1u << UP_CODING | 1u << UP_ENDED,
        [UP_CODING] = 1u << UP_PUTTING | 1u << UP_ENDED,
        [UP_PUTTING] = 1u << UP_CODING | 1u << UP_PLACING | 1u << UP_ENDED,
        [UP_PLACING] = 1u << UP_PLACED | 1u << UP_ENDED,
    };

    return (moves[from] >> to & 1u) != 0;
}

/* The usual redundancy of a chunk while there are enough stores. */
static const struct vs_redundancy usual_form = { VS_RED_RS, 3, 2 };

/* What is looked for, and which stores may be used. */
struct look {
    const struct vs_redundancy *form;
    enum vs_place place;
    bool is_short_stay; /* The chunk will soon move. */
    bool may_narrow;    /* A configured form may lose data fragments. */
    bool suspect_too, silent_too;
};

static bool is_reachable(const struct up_candidate *s, const struct look *look)
{
    return s->up && !s->left_out && !s->closed && (look->suspect_too || !s->suspect) &&
           (look->silent_too || !s->silent) &&
           (look->place == VS_PLACE_ANY || look->place == s->place) &&
           !(look->is_short_stay && s->is_filling);
}

static uint64_t domain_of(const struct up_candidate *stores, unsigned i)
{
    return stores[i].domain != 0 ? stores[i].domain : i + 1;
}

/* Make a map of the stores, weighted by their free space. Only those in `usable` take data. */
static void map_of(struct placement_map *map, const struct up_candidate *stores, unsigned count,
                   const struct node_set *usable)
{
    placement_clear(map);
    for (unsigned i = 0; i < count; i++)
        VS_ASSERT(stores[i].is_leaving ||
                  placement_add_on(map, stores[i].machine, i + 1, domain_of(stores, i),
                                   stores[i].place, stores[i].free_bytes + 1,
                                   node_set_has(usable, i)) == 0);
}

/* Order the chosen stores by their entries, but begin with a different one each turn, so that reads
 * are spread evenly. */
static void order_by_turn(const uint32_t nodes[], uint64_t turn, struct up_placement *ret)
{
    unsigned n = ret->count, sorted[VS_EC_N_MAX];

    for (unsigned i = 0; i < n; i++) {
        unsigned at = i;

        for (; at > 0 && sorted[at - 1] > nodes[i] - 1; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = nodes[i] - 1;
    }
    for (unsigned i = 0; i < n; i++)
        ret->entry[i] = (uint16_t)sorted[(turn + i) % n];
}

/* A disk that is this much fuller than another, relative to their contents, has 1/e of its weight.
 * That keeps the disks even, and leaves enough chance for files to get different sets. */
#define FILL_STEP      0.01
#define FILL_STEPS_MAX 200.0 /* keeps weights within the range of a double */

static double fill_of(const struct up_candidate *s)
{
    return (double)s->used_bytes / ((double)s->used_bytes + (double)s->free_bytes + 1);
}

/* Give emptier disks more weight. Chance alone would fill them unevenly, because files are large.
 * A bucket has no fill level to compare with. */
static void map_favour_empty(struct placement_map *map, const struct up_candidate *stores)
{
    double mean = 0;
    unsigned usable = 0;

    for (const struct placement_place *p = map->places; p < map->places + map->count; p++) {
        if (p->weight > 0 && p->place == VS_PLACE_BUCKET)
            return;
        mean += p->weight > 0 ? fill_of(&stores[p->node - 1]) : 0;
        usable += p->weight > 0;
    }
    for (unsigned i = 0; i < map->count && mean > 0; i++) {
        double steps = (1 - fill_of(&stores[map->places[i].node - 1]) * usable / mean) / FILL_STEP;

        map->places[i].weight *= exp(fmax(steps, -FILL_STEPS_MAX));
    }
}

/* Choose the stores for ret->red, for which `map` has enough domains: those of the file first. */
static void choose_entries(struct placement_map *map, const struct up_candidate *stores,
                           unsigned count, uint64_t turn, struct up_placement *ret)
{
    const struct vs_id id = vs_id_make(0, 0, turn, VS_ID_CHUNK);
    uint32_t home[VS_EC_N_MAX] = { 0 }, spare[VS_EC_N_MAX] = { 0 };
    uint32_t nodes[VS_EC_N_MAX] = { 0 };
    bool is_new = true;

    for (unsigned i = 0; i < count; i++) {
        if (stores[i].home != 0)
            home[stores[i].home - 1] = i + 1;
        if (stores[i].spare != 0)
            spare[stores[i].spare - 1] = i + 1;
        is_new = is_new && stores[i].home == 0;
    }
    for (int is_any = 0; is_any < 2; is_any++) {
        placement_prefer(map, &ret->red, home, VS_EC_N_MAX, is_any, nodes);
        placement_prefer(map, &ret->red, spare, VS_EC_N_MAX, is_any, nodes);
    }
    map_favour_empty(map, stores);
    VS_ASSERT(placement_refill(map, &id, &ret->red, nodes) == 0);
    ret->count = (unsigned)ret->red.k + ret->red.m;
    for (unsigned i = 0; i < ret->count; i++)
        ret->entry[i] = (uint16_t)(nodes[i] - 1);
    if (is_new)
        order_by_turn(nodes, turn, ret);
}

/* Only the usual form gets narrower for the sake of machines. Another one was chosen by the owner.
 */
static struct vs_redundancy form_on(const struct placement_map *map, const struct look *look)
{
    if (look->may_narrow)
        return placement_narrow(look->form, map->domains_usable, map->domains_known,
                                map->slots_usable);
    return placement_form(look->form,
                          look->form == &usual_form ? placement_width(map) : map->domains_usable,
                          map->domains_known);
}

static int place_on(const struct up_candidate *stores, unsigned count, uint64_t turn,
                    uint32_t chunk_bytes, struct look look, struct up_placement *ret)
{
    struct node_set reachable = { 0 }, usable = { 0 };
    struct vs_redundancy whole, red;
    struct placement_map map;
    unsigned domains;
    bool must_spread;

    for (unsigned i = 0; i < count; i++) {
        if (!is_reachable(&stores[i], &look))
            continue;
        node_set_add(&reachable, i);
        if (!stores[i].full)
            node_set_add(&usable, i);
    }
    map_of(&map, stores, count, &reachable);
    domains = map.domains_usable;
    whole = form_on(&map, &look);
    must_spread =
        map.machines >= PLACEMENT_MACHINES_SAFE && placement_spreads(map.slots_usable, &whole);
    /* Fewer domains mean longer fragments, which fit on fewer stores: repeat until nothing
     * changes. */
    for (;;) {
        bool has_changed = false;
        uint64_t needed;

        map_of(&map, stores, count, &usable);
        red = form_on(&map, &look);
        if (red.kind == VS_RED_NONE)
            break;
        needed = vs_ec_fragment_bytes(chunk_bytes, red.k) + UP_RECORD_EXTRA_BYTES;
        for (unsigned i = 0; i < count; i++) {
            if (!node_set_has(&usable, i) || stores[i].free_bytes >= needed)
                continue;
            node_set_remove(&usable, i);
            has_changed = true;
        }
        if (!has_changed)
            break;
    }
    /* Full stores may make a code narrower, but not weaker. */
    if (map.domains_usable < domains &&
        (red.kind == VS_RED_NONE ? whole.kind != VS_RED_NONE : whole.k > 1 && red.m < whole.m))
        return -ENOSPC;
    if (red.kind == VS_RED_NONE)
        return -EIO;
    /* A machine that is away returns, but a full one would leave the chunk exposed for good. */
    if (must_spread && !placement_spreads(map.slots_usable, &red))
        return -ENOSPC;
    ret->red = red;
    ret->reachable = whole;
    choose_entries(&map, stores, count, turn, ret);
    return 0;
}

static bool is_form(int r, const struct up_placement *p, const struct vs_redundancy *form)
{
    return r == 0 && vs_redundancy_same(&p->red, form);
}

/* Look for stores for exactly this form, or else for a narrower one with the same parity. */
static bool place_as_asked(const struct up_candidate *stores, unsigned count, uint64_t turn,
                           uint32_t chunk_bytes, const struct vs_form *form,
                           struct up_placement *ret)
{
    struct look look = { .form = &form->red, .place = (enum vs_place)form->place };
    int r = place_on(stores, count, turn, chunk_bytes, look, ret);

    if (!is_form(r, ret, &form->red)) {
        look.suspect_too = true;
        r = place_on(stores, count, turn, chunk_bytes, look, ret);
    }
    if (is_form(r, ret, &form->red))
        return true;
    look.may_narrow = true;
    return form->place != VS_PLACE_BUCKET &&
           place_on(stores, count, turn, chunk_bytes, look, ret) == 0;
}

/* Look for disks that alone survive as many losses as usual. */
static bool place_on_disks(const struct up_candidate *stores, unsigned count, uint64_t turn,
                           uint32_t chunk_bytes, struct up_placement *ret)
{
    struct look look = { .form = &usual_form, .place = VS_PLACE_DISK, .is_short_stay = true };

    return place_on(stores, count, turn, chunk_bytes, look, ret) == 0 && ret->red.m >= usual_form.m;
}

/* Return the usual form: 3+2, unless the machines call for 2+2. */
static struct vs_redundancy best_form(const struct up_candidate *stores, unsigned count)
{
    struct placement_map map;

    map_of(&map, stores, count, &(struct node_set){ 0 });
    if (map.unknown == 0 && map.domains_known > PLACEMENT_NARROW_WIDTH &&
        placement_is_narrow(&map, map.slots_known))
        return placement_form(&usual_form, PLACEMENT_NARROW_WIDTH, map.domains_known);
    return usual_form;
}

int up_choose_stores(const struct up_candidate *stores, unsigned count, uint64_t turn,
                     uint32_t chunk_bytes, const struct vs_form *form, bool may_wait,
                     struct up_placement *ret)
{
    struct look look = { .form = &usual_form };
    struct vs_redundancy best;
    struct up_placement more;
    int r;

    VS_ASSERT(count <= UP_STORES_MAX);
    ret->is_weak = false;
    if (form->place == VS_PLACE_BUCKET && place_on_disks(stores, count, turn, chunk_bytes, ret))
        return 0;
    if (form->red.kind != VS_RED_NONE &&
        place_as_asked(stores, count, turn, chunk_bytes, form, ret))
        return 0;
    best = best_form(stores, count);
    r = place_on(stores, count, turn, chunk_bytes, look, ret);
    look.suspect_too = true;
    if (!is_form(r, ret, &best)) {
        int e = place_on(stores, count, turn, chunk_bytes, look, &more);

        if (e == 0)
            *ret = more;
        r = r == 0 ? 0 : e;
    }
    look.silent_too = true;
    if (r == -EIO && may_wait)
        r = place_on(stores, count, turn, chunk_bytes, look, ret);
    ret->is_weak = r < 0 || (!is_form(r, ret, &best) &&
                             (!vs_redundancy_same(&ret->reachable, &best) || ret->red.m < best.m));
    return r;
}

unsigned up_choose_copies(const struct up_candidate *stores, unsigned count,
                          const struct node_set *usable, unsigned turn, unsigned want,
                          uint16_t ret[])
{
    /* The stores of the file suffice, unless they are all on one machine. */
    static const struct {
        bool is_of_file, is_on_new_machine;
        unsigned most;
    } rounds[] = { { true, true, UP_STORES_MAX },
                   { false, true, 2 },
                   { true, false, UP_STORES_MAX },
                   { false, true, UP_STORES_MAX },
                   { false, false, UP_STORES_MAX } };
    struct node_set left = *usable;
    unsigned chosen = 0;
    struct placement_map map;

    map_of(&map, stores, count, usable);
    for (unsigned n = 0; n < count * sizeof(rounds) / sizeof(rounds[0]) && chosen < want; n++) {
        const unsigned i = (turn + n) % count, round = n / count;
        bool takes = node_set_has(&left, i) && chosen < rounds[round].most &&
                     (!rounds[round].is_of_file || stores[i].home != 0 || stores[i].spare != 0) &&
                     (!rounds[round].is_on_new_machine || map.machines > 1);

        for (unsigned c = 0; rounds[round].is_on_new_machine && c < chosen; c++)
            takes = takes && stores[ret[c]].machine != stores[i].machine;
        if (!takes)
            continue;
        ret[chosen++] = (uint16_t)i;
        node_set_remove(&left, i);
    }
    return chosen;
}

enum up_next_step up_step_after_put(const enum up_put_state *puts, unsigned count)
{
    bool waiting = false;

    for (unsigned i = 0; i < count; i++) {
        if (puts[i] == UP_PUT_FAILED)
            return UP_RECODE;
        waiting = waiting || puts[i] == UP_PUT_WAITING;
    }
    return waiting ? UP_WAIT : UP_DURABLE;
}

bool up_store_is_silent(int64_t asked_ns, int64_t answered_ns, int64_t now_ns)
{
    int64_t heard_ns = answered_ns > asked_ns ? answered_ns : asked_ns;

    return now_ns - heard_ns >= UP_SILENT_MS * VS_NS_PER_MS ||
           now_ns - asked_ns >= UP_STUCK_MS * VS_NS_PER_MS;
}

enum up_next_step up_step_after_silence(bool replaceable, bool only_buckets, int64_t asked_ns,
                                        int64_t now_ns)
{
    if (replaceable)
        return UP_RECODE;
    return !only_buckets && now_ns - asked_ns >= UP_STALL_MS * VS_NS_PER_MS ? UP_FAIL : UP_WAIT;
}

unsigned up_ids_to_reserve(unsigned last)
{
    if (last == 0)
        return UP_IDS_FIRST;
    return last >= UP_IDS_MAX / 2 ? UP_IDS_MAX : last * 2;
}

bool up_ids_are_low(unsigned left, unsigned last)
{
    return left <= last / 4;
}

uint64_t up_cut_limit(uint64_t last_cut, uint64_t end, uint64_t parsed, bool over,
                      uint64_t hold_max)
{
    if (over || parsed >= end || end - last_cut >= hold_max)
        return end;
    return parsed > last_cut ? parsed : last_cut;
}

bool up_budget_has_room(uint64_t used, uint64_t budget, bool idle)
{
    return used <= (idle ? budget : budget - budget / 16);
}

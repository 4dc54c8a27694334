/* home: chooses the home nodes of the metadata. Nothing here can fail. */
#include "ingest/put/home.h"

#define RANKS              4
/* as in the usual scheme, so that the copies of a segment go to the same nodes as its chunks */
#define COPIES_PER_MACHINE 2

struct search {
    const struct up_candidate *stores;
    unsigned count;
    struct node_set usable;
    unsigned wanted, per_machine;
};

static unsigned rank_of(const struct up_candidate *s)
{
    if (s->place == VS_PLACE_BUCKET)
        return 3;
    return s->disk_type == DISK_SSD ? 0 : s->disk_type == DISK_UNKNOWN ? 1 : 2;
}

static unsigned on_machine(const struct search *s, const uint16_t entry[], unsigned count,
                           uint64_t machine)
{
    unsigned found = 0;

    for (unsigned n = 0; n < count && machine != 0; n++)
        found += s->stores[entry[n]].machine == machine;
    return found;
}

static bool fits(const struct search *s, const uint16_t entry[], unsigned count, unsigned i)
{
    const struct up_candidate *next = &s->stores[i];

    for (unsigned n = 0; n < count; n++)
        if (next->domain != 0 && s->stores[entry[n]].domain == next->domain)
            return false;
    return on_machine(s, entry, count, next->machine) < s->per_machine;
}

/* Replace `entry` by home nodes, if there are enough. */
static void replace(struct search *s, uint64_t turn, uint16_t entry[])
{
    uint16_t home[VS_EC_N_MAX];
    unsigned found = 0;

    /* If the usual placement crowds a machine, machines do not matter. */
    for (unsigned n = 0; n < s->wanted; n++)
        if (on_machine(s, entry, s->wanted, s->stores[entry[n]].machine) > s->per_machine)
            s->per_machine = s->wanted;
    for (unsigned rank = 0; rank < RANKS; rank++)
        for (unsigned i = 0; i < s->count && found < s->wanted; i++)
            if (node_set_has(&s->usable, i) && rank_of(&s->stores[i]) == rank &&
                fits(s, home, found, i))
                home[found++] = (uint16_t)i;
    for (unsigned n = 0; found == s->wanted && n < found; n++)
        entry[n] = home[(turn + n) % found];
}

static bool takes(const struct up_candidate *s, uint64_t bytes)
{
    return s->up && !s->left_out && !s->silent && !s->full && !s->suspect && !s->closed &&
           !s->is_leaving && s->free_bytes >= bytes + UP_RECORD_EXTRA_BYTES;
}

void up_move_home(const struct up_candidate *stores, unsigned count, uint64_t turn,
                  uint32_t chunk_bytes, struct up_placement *place)
{
    struct search s = {
        .stores = stores, .count = count, .wanted = place->count, .per_machine = place->red.m
    };

    for (unsigned i = 0; i < count; i++)
        if (takes(&stores[i], vs_ec_fragment_bytes(chunk_bytes, place->red.k)))
            node_set_add(&s.usable, i);
    replace(&s, turn, place->entry);
}

void up_move_copies_home(const struct up_candidate *stores, unsigned count,
                         const struct node_set *usable, unsigned copies, uint16_t entry[])
{
    struct search s = {
        .stores = stores, .count = count, .wanted = copies, .per_machine = COPIES_PER_MACHINE
    };

    for (unsigned i = 0; i < count; i++)
        if (node_set_has(usable, i) && takes(&stores[i], 0))
            node_set_add(&s.usable, i);
    replace(&s, 0, entry);
}

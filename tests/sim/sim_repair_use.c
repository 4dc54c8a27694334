/* sim_repair_use: what users do while the simulated chunks are repaired: they store new ones,
 * delete some, and want others in another form. */
#include "tests/sim/sim_repair.h"
#include "tests/support/placement_choose.h"

static const struct vs_redundancy coded = { VS_RED_RS, 3, 2 };
static const struct vs_redundancy copies = { VS_RED_REPLICATE, 1, 2 };

static void audit_all(struct repair_sim *s)
{
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        s->healer[i].to_audit = (1u << s->stores) - 1;
}

static void upload(struct repair_sim *s)
{
    struct repair_chunk *c = &s->chunk[s->chunks];
    struct placement_map map;
    struct placement p;

    *c = (struct repair_chunk){ .id = vs_id_make(1, 1, s->chunks + 1, VS_ID_CHUNK),
                                .want.red = coded };
    repair_map(s, &map);
    if (placement_choose(&map, &c->id, &coded, &p) < 0 || p.verdict != PLACEMENT_AS_ASKED)
        return;
    c->is_uploading = true;
    c->waiting = p.count;
    c->value = (struct place_value){
        .state = PLACE_LIVE, .session = 1, .generation = 1, .chunk_bytes = 3u << 20, .red = coded
    };
    for (unsigned i = 0; i < p.count; i++) {
        c->value.frag[i].node = p.node[i];
        c->value.frag[i].generation = 1;
        repair_send(s, &(struct repair_request){ .kind = REPAIR_PUT,
                                                 .sender = REPAIR_USER,
                                                 .life = s->chunks,
                                                 .chunk = s->chunks,
                                                 .store = repair_store_find(s, p.node[i]),
                                                 .frag = { .is_there = true,
                                                           .chunk = (uint8_t)s->chunks,
                                                           .index = (uint8_t)i,
                                                           .generation = 1,
                                                           .red = coded } });
    }
    s->chunks++;
}

/* The register is written when all fragments are durable, and then the session is closed. */
void repair_use_answered(struct repair_sim *s, unsigned chunk, bool is_done)
{
    struct repair_chunk *c = &s->chunk[chunk];

    c->has_failed = c->has_failed || !is_done;
    if (--c->waiting > 0)
        return;
    c->is_uploading = false;
    c->has_value = !c->has_failed;
    if (c->has_failed)
        audit_all(s);
}

void repair_use(struct repair_sim *s)
{
    struct repair_chunk *c = &s->chunk[world_below(s->w, REPAIR_CHUNKS_MAX)];

    if (s->chunks < REPAIR_CHUNKS_MAX && world_chance(s->w, 50)) {
        upload(s);
    } else if (repair_is_live(c) && world_chance(s->w, 15)) {
        c->value = (struct place_value){ .state = PLACE_TOMB };
        audit_all(s);
    } else if (repair_is_live(c)) {
        c->want = (struct vs_form){ .red = world_chance(s->w, 50) ? copies : coded,
                                    .place = (uint8_t)world_below(s->w, VS_PLACES) };
    }
}

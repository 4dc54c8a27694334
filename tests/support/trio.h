/* trio: three (or five) metadata replicas in one process, joined by link_mem. No request
 * times out, except after trio_set_patience(). A slow machine can cause an election at any moment;
 * tests that need one leader use trio_new_pinned(). */
#ifndef VS_TESTS_TRIO_H
#define VS_TESTS_TRIO_H

#include "meta/replica/join.h"
#include "meta/replica/replica.h"
#include "tests/support/election.h"
#include "tests/support/link_mem.h"
#include "tests/support/temp_dir.h"

struct trio {
    struct link_mem *link;
    unsigned members;
    bool on_disk;
    const _Atomic int *is_stopping; /* of trio_join(); NULL: never */
    uint32_t ring, kept;            /* slots; 0: as always */
    unsigned reclaim_ms;            /* of struct meta_replica_config */
    unsigned fence_ms, known_ms;    /* of trio_join() */
    uint64_t rest;                  /* registers that the last newcomer took behind the fence */
    char home[TEMP_DIR_BYTES];
    struct meta_replica *replica[LINK_MEM_REPLICAS]; /* pid - 1; NULL: down */
    _Atomic int late[LINK_MEM_REPLICAS];             /* it wants to be stopped and started */
    struct election_clock clock[LINK_MEM_REPLICAS];
};

/* New ones, all up. on_disk: they can be stopped and started again. */
struct trio *trio_new(unsigned members, bool on_disk);
/* The same, on disk, with so few slots that a replica is soon away for too long. */
struct trio *trio_new_short(unsigned members, uint32_t ring, uint32_t kept);
/* The same with replicas that reclaim deleted registers. */
struct trio *trio_new_reclaiming(unsigned members, uint32_t ring, uint32_t kept);
/* In memory; only replica 1 can lead, until link_mem_pin_leader() is called again. */
struct trio *trio_new_pinned(unsigned members);
void trio_free(struct trio *t);

/* Later requests to this running replica get -VS_EDOWN after `ms` without a leader or majority. */
void trio_set_patience(struct trio *t, uint32_t pid, unsigned ms);

void trio_stop(struct trio *t, uint32_t pid);
void trio_start(struct trio *t, uint32_t pid); /* on_disk */

/* A newcomer takes the place of a replica that is lost, and is up then; what meta_join() said.
 * step: as its config's. */
int trio_join(struct trio *t, uint32_t pid, uint32_t lost, void (*step)(void *, const char *),
              void *arg);
/* One that was left behind, and is down, takes what the others have, and is up; what meta_rejoin()
 * said. */
int trio_rejoin(struct trio *t, uint32_t pid, void (*step)(void *, const char *), void *arg);
/* Its disk is empty. It is down. */
void trio_wipe(struct trio *t, uint32_t pid);

/* Wait until one of them leads, and no other says so; its pid. but: another one than this, or 0. */
uint32_t trio_leader(struct trio *t, uint32_t but);
/* One of those that do not lead. */
uint32_t trio_follower(struct trio *t);
struct meta_client *trio_client(struct trio *t, uint32_t pid);

#endif

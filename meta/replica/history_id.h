/* history_id: identifies the history of a replica's metadata (docs/CHUNKPAXOS.md, "Histories").
 *
 * A restore or a salvage begins a history. Its slots and ballots mean something else than those of
 * any other history, so replicas of different histories must not exchange any.
 *
 * Directories that are rebuilt from one source have the same `origin`. That alone would admit a
 * second restore of one backup, which has forgotten its votes. So each directory also has a random
 * id, and replicas pass on the ids that they know. Any two majorities share a replica, so two
 * clusters with the same origin differ in the id of its directory.
 *
 * Pure. */
#ifndef VS_META_REPLICA_HISTORY_ID_H
#define VS_META_REPLICA_HISTORY_ID_H

#include <stdint.h>

#define HISTORY_ID_DIRECTORIES_MAX 5
#define HISTORY_ID_TEXT_BYTES      192 /* with the NUL */

/* A zeroed struct is the history of metadata that was never rebuilt, or by an older version. */
struct history_id {
    uint64_t origin; /* digest of the rebuilt metadata */
    unsigned count;
    struct history_directory {
        uint32_t pid;
        uint64_t id;
    } directories[HISTORY_ID_DIRECTORIES_MAX];
};

/* Add the directories that only `theirs` lists. Returns their number. -EXDEV: the histories differ,
 * and `ours` is unchanged. */
int history_id_merge(struct history_id *ours, const struct history_id *theirs);
bool history_id_matches(const struct history_id *a, const struct history_id *b);

enum history_standing {
    HISTORY_SHARED,      /* The replica may serve clients. */
    HISTORY_UNCONFIRMED, /* It was rebuilt, and has not met a majority of its history yet. */
    HISTORY_REFUSED,     /* The other replicas have another history. */
};

struct history_members {
    uint64_t epoch;
    unsigned count;   /* including this replica */
    unsigned foreign; /* how many were last seen with another history */
};

enum history_standing history_id_standing(const struct history_id *id,
                                          const struct history_members *members);

/* The text is "ORIGIN", followed by " PID:ID" for each directory, all in decimal. */
void history_id_print(const struct history_id *id, char text[HISTORY_ID_TEXT_BYTES]);
/* -VS_ECORRUPT. */
int history_id_parse(const char *text, struct history_id *ret);

#endif

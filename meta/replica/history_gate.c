/* history_gate: the history of this replica, its file, and the histories that its peers have shown.
 */
#include "meta/replica/history_gate.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/os/text_file.h"
#include "meta/consensus/acceptor.h"
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct history_peer {
    uint32_t pid;
    struct history_id shown; /* in its last request or response */
    bool has_matched;        /* at any time since this replica has had its history */
};

struct history_gate {
    const char *dir;
    char cluster[VS_ID_TEXT_BYTES];
    uint32_t pid;
    pthread_mutex_t lock; /* guards the fields from here on */
    struct history_id own;
    unsigned peer_count;
    struct history_peer peers[PAXOS_MEMBERS_MAX];
};

/* ---- the file ---- */

static int file_path(const char *dir, char path[PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/" HISTORY_FILE, dir) < PATH_MAX ? 0 : -ENAMETOOLONG;
}

int history_file_save(const char *dir, const struct history_id *id)
{
    char path[PATH_MAX], text[HISTORY_ID_TEXT_BYTES];
    int r = file_path(dir, path);

    history_id_print(id, text);
    return r < 0 ? r : text_file_save(path, text, 0600);
}

int history_file_load(const char *dir, struct history_id *ret)
{
    VS_AUTO_FREE char *text = NULL;
    char path[PATH_MAX];
    size_t len;
    int r = file_path(dir, path);

    if (r == 0)
        r = text_file_load(path, HISTORY_ID_TEXT_BYTES, &text, &len);
    if (r == -ENOENT)
        return history_id_parse("0", ret);
    if (r == -EMSGSIZE)
        return -VS_ECORRUPT;
    return r < 0 ? r : history_id_parse(text, ret);
}

int history_gate_new(struct history_gate **ret, const char *dir, const struct vs_id *cluster,
                     uint32_t pid)
{
    VS_AUTO_FREE struct history_gate *g = calloc(1, sizeof(*g));
    int r;

    if (g == NULL)
        return -ENOMEM;
    r = history_file_load(dir, &g->own);
    if (r < 0)
        return r;
    g->dir = dir;
    g->pid = pid;
    vs_id_to_text(cluster, g->cluster);
    pthread_mutex_init(&g->lock, NULL);
    *ret = vs_take(&g);
    return 0;
}

void history_gate_free(struct history_gate *g)
{
    if (g == NULL)
        return;
    pthread_mutex_destroy(&g->lock);
    free(g);
}

/* ---- the header ---- */

void history_gate_header(struct history_gate *g, char text[HISTORY_HEADER_BYTES])
{
    char id[HISTORY_ID_TEXT_BYTES];
    VS_LOCK_SCOPE(&g->lock);

    history_id_print(&g->own, id);
    snprintf(text, HISTORY_HEADER_BYTES, "%s %u %s", g->cluster, (unsigned)g->pid, id);
}

/* Return the sender, or 0. */
static uint32_t header_parse(const struct history_gate *g, const char *header,
                             struct history_id *ret)
{
    const size_t len = strlen(g->cluster);
    uint64_t pid;

    if (strncmp(header, g->cluster, len) != 0 || header[len] != ' ')
        return 0;
    header += len + 1;
    if (vs_decimal(&header, UINT32_MAX, &pid) < 0 || *header != ' ')
        return 0;
    return history_id_parse(header + 1, ret) == 0 ? (uint32_t)pid : 0;
}

uint32_t history_gate_sender(const struct history_gate *g, const char *header)
{
    struct history_id ignored;

    return header_parse(g, header, &ignored);
}

/* ---- the peers ---- */

static struct history_peer *peer_find_locked(struct history_gate *g, uint32_t pid)
{
    for (unsigned i = 0; i < g->peer_count; i++)
        if (g->peers[i].pid == pid)
            return &g->peers[i];
    return NULL;
}

static bool is_foreign_locked(struct history_gate *g, uint32_t pid)
{
    const struct history_peer *p = peer_find_locked(g, pid);

    return p != NULL && !history_id_matches(&g->own, &p->shown);
}

/* The link knows no more peers than fit here. One that does not fit is compared all the same. */
static void peer_note_locked(struct history_gate *g, uint32_t pid, const struct history_id *shown,
                             bool matches)
{
    struct history_peer *p = peer_find_locked(g, pid);

    if (p == NULL && g->peer_count == PAXOS_MEMBERS_MAX)
        return;
    if (p == NULL)
        p = &g->peers[g->peer_count++];
    p->pid = pid;
    p->shown = *shown;
    p->has_matched |= matches;
}

int history_gate_meet(struct history_gate *g, uint32_t pid, const char *header)
{
    struct history_id shown = { 0 }, merged;
    int added;

    if (header_parse(g, header, &shown) != pid)
        return -VS_ECORRUPT;
    VS_LOCK_SCOPE(&g->lock);
    merged = g->own;
    added = history_id_merge(&merged, &shown);
    if (added > 0) {
        /* If this replica forgot a directory, it would admit a second restore in its place. */
        const int r = history_file_save(g->dir, &merged);

        if (r < 0)
            return r;
        g->own = merged;
    }
    peer_note_locked(g, pid, &shown, added >= 0);
    return added < 0 ? added : 0;
}

bool history_gate_is_rebuilt(struct history_gate *g)
{
    VS_LOCK_SCOPE(&g->lock);

    return g->own.origin != 0;
}

bool history_gate_may_send(struct history_gate *g, uint32_t pid)
{
    VS_LOCK_SCOPE(&g->lock);
    const struct history_peer *p = peer_find_locked(g, pid);

    return g->own.origin == 0 || (p != NULL && p->has_matched);
}

bool history_gate_is_foreign(struct history_gate *g, uint32_t pid)
{
    VS_LOCK_SCOPE(&g->lock);

    return is_foreign_locked(g, pid);
}

enum history_standing history_gate_standing(struct history_gate *g, const struct member_set *set)
{
    struct history_members members = { .epoch = set->epoch, .count = set->count };
    VS_LOCK_SCOPE(&g->lock);

    for (unsigned i = 0; i < set->count; i++)
        members.foreign += is_foreign_locked(g, set->member[i].pid);
    /* A replaced replica is not in its own list of members. */
    if (members.foreign == members.count)
        return HISTORY_REFUSED;
    return history_id_standing(&g->own, &members);
}

/* ---- joining ---- */

static unsigned supporters_locked(const struct history_gate *g, const struct history_id *id,
                                  uint32_t lost)
{
    unsigned count = 0;

    for (unsigned i = 0; i < g->peer_count; i++)
        count += g->peers[i].pid != lost && history_id_matches(id, &g->peers[i].shown);
    return count;
}

void history_gate_adopt(struct history_gate *g, uint32_t lost)
{
    unsigned most = 0;
    VS_LOCK_SCOPE(&g->lock);

    for (unsigned i = 0; i < g->peer_count; i++) {
        const unsigned count = supporters_locked(g, &g->peers[i].shown, lost);

        if (g->peers[i].pid != lost && count > most) {
            most = count;
            g->own = g->peers[i].shown;
        }
    }
    for (unsigned i = 0; i < g->peer_count; i++)
        g->peers[i].has_matched = history_id_merge(&g->own, &g->peers[i].shown) >= 0;
}

int history_gate_save(struct history_gate *g)
{
    struct history_id stored;
    VS_LOCK_SCOPE(&g->lock);

    /* A history that was never rebuilt needs no file. */
    if (g->own.origin == 0 && history_file_load(g->dir, &stored) == 0 && stored.origin == 0)
        return 0;
    return history_file_save(g->dir, &g->own);
}

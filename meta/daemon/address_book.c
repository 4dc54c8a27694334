/* address_book: merges lists of moved replicas, and compares command lines. */
#include "meta/daemon/address_book.h"
#include "common/cluster/json.h"
#include "common/http/identity.h"
#include <stdio.h>
#include <string.h>

#define MOVES_MAX UINT32_MAX

static struct address_entry *find(struct address_book *b, uint32_t pid)
{
    for (unsigned i = 0; i < b->count; i++)
        if (b->entry[i].at.pid == pid)
            return &b->entry[i];
    return NULL;
}

/* Set the entry of a replica if `moves` is newer. Returns whether it was. */
static bool record(struct address_book *b, uint32_t pid, const char *url, uint64_t moves)
{
    struct address_entry *e = find(b, pid);

    if (e != NULL ? moves <= e->moves : b->count == ADDRESS_BOOK_MAX)
        return false;
    e = e != NULL ? e : &b->entry[b->count++];
    e->at.pid = pid;
    e->moves = moves;
    snprintf(e->at.url, sizeof(e->at.url), "%s", url);
    return true;
}

static bool is_url(const char *url)
{
    return url != NULL && strlen(url) <= MEMBER_URL_BYTES_MAX && cluster_url_port(url) != 0;
}

bool address_book_merge(struct address_book *b, const struct vs_json *j)
{
    bool is_new = false;

    for (const struct vs_json *e = vs_json_first(vs_json_get(j, "moved")); e != NULL;
         e = vs_json_next(e)) {
        const char *url = vs_json_get_text(e, "url");
        const struct address_entry *known;
        uint64_t pid, moves;

        if (vs_json_get_u64(e, "id", &pid) < 0 || pid == 0 || pid > UINT16_MAX || !is_url(url) ||
            vs_json_get_u64(e, "moves", &moves) < 0 || moves == 0 || moves > MOVES_MAX)
            continue;
        known = find(b, (uint32_t)pid);
        if (known != NULL && moves <= known->moves)
            continue;
        /* A replica knows best where it is, even if it has lost count of its moves. */
        if (pid == b->own_pid && b->own_url[0] != '\0' && strcmp(url, b->own_url) != 0)
            is_new |= record(b, b->own_pid, b->own_url, moves + 1);
        else
            is_new |= record(b, (uint32_t)pid, url, moves);
    }
    return is_new;
}

void address_book_to_json(const struct address_book *b, struct vs_json *j)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < b->count; i++) {
        struct vs_json *e = vs_json_object();

        vs_json_set_u64(e, "id", b->entry[i].at.pid);
        vs_json_set_text(e, "url", b->entry[i].at.url);
        vs_json_set_u64(e, "moves", b->entry[i].moves);
        vs_json_add(list, e);
    }
    vs_json_set(j, "moved", list);
}

uint64_t address_book_moves(const struct address_book *b)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < b->count; i++)
        sum += b->entry[i].moves;
    return sum;
}

/* ---- the command line ---- */

/* Write the URL of --listen; "" if that names no single address. */
static void listen_url(const struct meta_options *o, char url[MEMBER_URL_BYTES_MAX + 1])
{
    snprintf(url, MEMBER_URL_BYTES_MAX + 1, "http%s://%.240s", o->tls != NULL ? "s" : "",
             o->listen);
    if (!is_url(url) || strncmp(o->listen, "0.0.0.0:", 8) == 0 ||
        strncmp(o->listen, "[::]:", 5) == 0)
        url[0] = '\0';
}

static void set_given(struct vs_json *peers, unsigned pid, const char *url)
{
    char key[16];

    snprintf(key, sizeof(key), "%u", pid);
    vs_json_set_text(peers, key, url);
}

/* Say whether --peers has another address for this replica than at the last start. */
static bool is_edited(const struct vs_json *saved, unsigned pid, const char *url)
{
    const char *was;
    char key[16];

    snprintf(key, sizeof(key), "%u", pid);
    was = vs_json_get_text(vs_json_get(saved, "peers"), key);
    return url[0] != '\0' && (was == NULL || strcmp(was, url) != 0);
}

void address_book_note_options(const struct address_book *b, const struct meta_options *o,
                               struct vs_json *j)
{
    struct vs_json *peers = vs_json_object();
    char listen[MEMBER_URL_BYTES_MAX + 1];

    set_given(peers, b->own_pid, o->url);
    for (unsigned i = 0; i < o->peer_count; i++)
        set_given(peers, o->peer[i].id, o->peer[i].url);
    listen_url(o, listen);
    vs_json_set(j, "peers", peers);
    vs_json_set_text(j, "listen", listen);
    vs_json_set_text(j, "url", b->own_url);
}

void address_book_init(struct address_book *b, const struct meta_options *o,
                       const struct vs_json *saved)
{
    const char *was = vs_json_get_text(saved, "url"), *listened = vs_json_get_text(saved, "listen");
    char listen[MEMBER_URL_BYTES_MAX + 1];
    const struct address_entry *own;
    const char *url = was;

    *b = (struct address_book){ .own_pid = (uint32_t)o->id };
    (void)address_book_merge(b, saved);
    for (unsigned i = 0; i < o->peer_count; i++) {
        struct address_entry *e = find(b, o->peer[i].id);

        if (e != NULL && is_edited(saved, o->peer[i].id, o->peer[i].url))
            snprintf(e->at.url, sizeof(e->at.url), "%s", o->peer[i].url);
    }
    listen_url(o, listen);
    if (!is_url(was) || http_origin_is_tls(was) != (o->tls != NULL))
        url = o->url[0] != '\0' ? o->url : listen;
    else if (is_edited(saved, b->own_pid, o->url))
        url = o->url;
    else if (listen[0] != '\0' && listened != NULL && strcmp(listened, was) == 0)
        url = listen; /* Others reach it where it listens, not through a name or a proxy. */
    snprintf(b->own_url, sizeof(b->own_url), "%s", url);
    own = find(b, b->own_pid);
    if (o->peer_count > 0 && is_url(was) && is_url(url) && strcmp(was, url) != 0)
        (void)record(b, b->own_pid, url, own != NULL ? own->moves + 1 : 1);
}

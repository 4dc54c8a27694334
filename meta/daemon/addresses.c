/* addresses: the file and the exchange of a replica's address book. */
#include "meta/daemon/addresses.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/one_request.h"
#include "common/os/text_file.h"
#include "common/os/worker.h"
#include "meta/daemon/server.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define TURN_NS    VS_NS_PER_S
#define CALM_TURNS 10 /* between two exchanges, once all replicas have responded */
#define ASK_MS     3000

struct addresses {
    const struct meta_options *options;
    struct replica_http *link;
    char path[PATH_MAX];
    char cluster[VS_ID_TEXT_BYTES];
    struct meta_peers *peers;
    bool is_started;
    struct vs_worker turn;
    struct one_request ask;
    pthread_mutex_t lock;     /* taken before the locks of the link */
    struct address_book book; /* under `lock` */
    bool is_saved;            /* under `lock` */
    /* Only the thread uses the fields from here on. */
    unsigned calm_turns;
    bool has_warned;
    char answer[ADDRESSES_BYTES_MAX];
};

/* This runs at each turn too, because the link learns of a new member only later. */
static void redirect_locked(struct addresses *a)
{
    for (unsigned i = 0; a->link != NULL && i < a->book.count; i++)
        (void)replica_http_move(a->link, a->book.entry[i].at.pid, a->book.entry[i].at.url);
}

/* Take another replica's book. False: it belongs to another cluster. */
static bool merge(struct addresses *a, const struct vs_json *j)
{
    const char *cluster = vs_json_get_text(j, "cluster");
    VS_LOCK_SCOPE(&a->lock);

    if (cluster == NULL || strcmp(cluster, a->cluster) != 0)
        return false;
    if (address_book_merge(&a->book, j)) {
        vs_info("metadata: a replica has moved -> its new address is used");
        a->is_saved = false;
        redirect_locked(a);
    }
    return true;
}

static struct vs_json *book_json(struct addresses *a)
{
    struct vs_json *j = vs_json_object();
    VS_LOCK_SCOPE(&a->lock);

    vs_json_set_text(j, "cluster", a->cluster);
    address_book_to_json(&a->book, j);
    return j;
}

void addresses_serve(struct addresses *a, struct http_req *q)
{
    struct vs_json *j = meta_api_body(q);

    if (j != NULL && merge(a, j))
        http_reply_json(q, 200, book_json(a));
    else if (j != NULL)
        http_reply_error(q, 421, "other-cluster", "This replica belongs to another cluster.");
    vs_json_free(j);
}

uint64_t addresses_update(struct addresses *a, struct member_set *set)
{
    VS_LOCK_SCOPE(&a->lock);

    for (unsigned i = 0; i < a->book.count; i++) {
        int at = member_set_find(set, a->book.entry[i].at.pid);

        if (at >= 0)
            set->member[at] = a->book.entry[i].at;
    }
    return address_book_moves(&a->book);
}

/* ---- the thread ---- */

static void save(struct addresses *a)
{
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *j = vs_json_object();
    int r;

    pthread_mutex_lock(&a->lock);
    a->is_saved = true;
    address_book_to_json(&a->book, j);
    address_book_note_options(&a->book, a->options, j);
    pthread_mutex_unlock(&a->lock);
    text = vs_json_print(j, true);
    vs_json_free(j);
    r = text != NULL ? text_file_save(a->path, text, 0600) : -ENOMEM;
    if (r < 0 && !a->has_warned)
        vs_warn("metadata: cannot write " ADDRESSES_FILE_NAME ": %s -> retrying", vs_err_text(r));
    a->has_warned = r < 0;
    VS_LOCK_SCOPE(&a->lock);
    a->is_saved &= r == 0;
}

static bool exchange(struct addresses *a, const struct member *with)
{
    char name[HTTP_MEMBER_BYTES], why[VS_WHY_BYTES];
    struct vs_json *j = book_json(a);
    VS_AUTO_FREE char *text = vs_json_print(j, false);
    const struct one_question q = { .origin = with->url,
                                    .member = name,
                                    .method = HTTP_POST,
                                    .path = ADDRESSES_PATH,
                                    .text = text,
                                    .timeout_ms = ASK_MS };
    bool is_done;

    vs_json_free(j);
    j = NULL;
    snprintf(name, sizeof(name), "meta/%u", (unsigned)with->pid);
    is_done = text != NULL &&
              one_request_ask(&a->ask, &q, a->answer, sizeof(a->answer), why) == 200 &&
              vs_json_parse(a->answer, strlen(a->answer), &j) == 0 && merge(a, j);
    vs_json_free(j);
    return is_done;
}

static void turn(struct vs_worker *p)
{
    struct addresses *a = vs_container_of(p, struct addresses, turn);
    bool is_saved, is_empty, is_done = true;
    struct member_set set;

    pthread_mutex_lock(&a->lock);
    redirect_locked(a);
    is_saved = a->is_saved;
    is_empty = a->book.count == 0;
    pthread_mutex_unlock(&a->lock);
    if (!is_saved)
        save(a);
    if (is_empty || (is_saved && a->calm_turns-- > 0))
        return;
    (void)meta_peers_members(a->peers, &set);
    for (unsigned i = 0; i < set.count; i++)
        if (set.member[i].pid != a->options->id)
            is_done &= exchange(a, &set.member[i]);
    a->calm_turns = is_done ? CALM_TURNS : 0;
}

/* ---- open and close ---- */

int addresses_open(struct addresses **ret, const struct meta_options *o, const char *dir,
                   struct replica_http *link)
{
    struct addresses *a = calloc(1, sizeof(*a));
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *saved = NULL;
    size_t len;

    if (a == NULL)
        return -ENOMEM;
    a->options = o;
    a->link = link;
    pthread_mutex_init(&a->lock, NULL);
    snprintf(a->path, sizeof(a->path), "%.4000s/" ADDRESSES_FILE_NAME, dir);
    if (text_file_load(a->path, ADDRESSES_BYTES_MAX, &text, &len) == 0)
        (void)vs_json_parse(text, len, &saved);
    address_book_init(&a->book, o, saved);
    vs_json_free(saved);
    redirect_locked(a);
    *ret = a;
    return 0;
}

int addresses_start(struct addresses *a, struct meta_peers *peers, const struct vs_id *cluster)
{
    int r;

    a->peers = peers;
    vs_id_to_text(cluster, a->cluster);
    if (a->link == NULL)
        return 0; /* There is nobody to tell, and an embedded library may own the directory. */
    save(a);
    a->is_started = true;
    r = one_request_open(&a->ask);
    if (r == 0)
        vs_worker_start(&a->turn, "vs-addresses", 0, TURN_NS, turn);
    return r;
}

void addresses_close(struct addresses *a)
{
    if (a == NULL)
        return;
    if (a->is_started) {
        one_request_cancel(&a->ask);
        vs_worker_stop(&a->turn);
        one_request_close(&a->ask);
        if (!a->is_saved)
            save(a);
    }
    pthread_mutex_destroy(&a->lock);
    free(a);
}

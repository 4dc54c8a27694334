/* /redundancy/... and /storage/overhead: which redundancy the chunks of a file should have, the
 * setting of its owner, and how much room the chunks take now.
 *
 * Happy path: a setting is an extended attribute of the file or folder, which the repair obeys
 * (meta/tiering/heal_forms.h). Failure modes, each answered with a sentence: there is no such file;
 * the redundancy is invalid, or the storage nodes do not allow it. */
#include "meta/daemon/server.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/conf.h"
#include "meta/client/sums_read.h"
#include "meta/model/form_sums.h"
#include "meta/model/placement.h"
#include "meta/model/record.h"
#include "meta/model/redundancy.h"
#include "meta/tiering/redundancy_config.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Read the inode number at the end of the path. False: the request was answered with an error. */
static bool path_ino(struct http_req *q, uint64_t *ret)
{
    const char *tail = http_req_tail(q);

    if (vs_conf_number(tail, 1, UINT64_MAX, ret) == 0)
        return true;
    http_reply_error(q, 404, "path", "'%.100s' is not a file id; use the decimal id from /videos.",
                     tail);
    return false;
}

static void set_form(struct vs_json *j, const char *key, const struct vs_form *form)
{
    char text[VS_FORM_BYTES];

    vs_form_to_text(form, text);
    vs_json_set_text(j, key, text);
}

/* Count the failure domains of the nodes that take data. The metadata does not know which of them
 * have a bucket, so each may have one. */
static int domains_of(struct meta_server *m, struct redundancy_domains *ret)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODES_MAX, sizeof(*nodes));
    struct meta_req r = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODES_MAX };
    int err = nodes != NULL ? meta_call(m->meta, &r) : -ENOMEM;
    struct placement_map map;

    *ret = (struct redundancy_domains){ .is_narrow = false }; /* Nor does it know the machines. */
    placement_clear(&map);
    for (uint32_t i = 0; err == 0 && i < r.nodes_count; i++) {
        const struct ns_node *n = &nodes[i];

        if (n->state == NS_NODE_IN)
            err = placement_add(&map, n->node,
                                placement_domain(n->domain[0] != '\0' ? n->domain : n->name),
                                VS_PLACE_ANY, 1, true);
    }
    for (unsigned place = 0; place < VS_PLACES; place++)
        ret->of[place] = map.domains_known;
    return err;
}

/* ---- one file ---- */

static void reply_file(struct meta_server *m, struct http_req *q, uint64_t ino)
{
    static const char *const states[] = { "cold", "between", "hot" };
    struct meta_req r = { .op = META_VIEWS, .ino = ino };
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct redundancy_domains domains;
    struct redundancy_rules rules;
    struct vs_form set = { .place = VS_PLACE_ANY };
    struct views v = { 0 };
    enum redundancy_heat heat;
    struct vs_json *j;
    int err = meta_call(m->meta, &r);

    if (err == 0 && r.bytes.len > 0)
        err = ns_record_decode(NS_T_VIEWS, r.bytes.data, r.bytes.len, &v);
    vs_buf_close(&r.bytes);
    if (err == 0)
        err = redundancy_setting_read(m->meta, ino, &set);
    if (err == 0)
        err = domains_of(m, &domains);
    if (err == 0)
        err = redundancy_config_read(m->meta, &rules);
    if (err < 0) {
        meta_api_error(q, err, "file %" PRIu64, ino);
        return;
    }
    heat = redundancy_heat(&rules, &v, now_s);
    j = vs_json_object();
    vs_json_set_u64(j, "id", ino);
    vs_json_set_double(j, "heat", (double)views_heat(&v, now_s) / (double)VIEWS_HEAT_ONE);
    vs_json_set_text(j, "state", states[heat]);
    if (heat == REDUNDANCY_BETWEEN) {
        vs_json_set_text(j, "recommended", "keep");
    } else {
        const struct redundancy_wish wish = { .heat = (uint8_t)heat };
        struct vs_form form = redundancy_form(&rules, &wish, &set, &domains);

        set_form(j, "recommended", &form);
    }
    if (set.red.kind == VS_RED_NONE)
        vs_json_set_text(j, "override", "auto");
    else
        set_form(j, "override", &set);
    http_reply_json(q, 200, j);
}

void meta_recommend(struct meta_server *m, struct http_req *q)
{
    uint64_t ino;

    if (path_ino(q, &ino))
        reply_file(m, q, ino);
}

/* Store the setting of a file. The kind VS_RED_NONE removes it. */
static void override(struct meta_server *m, struct http_req *q, uint64_t ino,
                     const struct vs_form *set)
{
    struct ns_entry e = { .kind = NS_E_REMOVEXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR) };
    char text[VS_FORM_BYTES];
    int err;

    if (set->red.kind != VS_RED_NONE) {
        vs_form_to_text(set, text);
        e.kind = NS_E_SETXATTR;
        e.value = text;
        e.value_len = strlen(text);
    }
    err = meta_change(m->meta, &vs_clock_system, &e, NULL);
    if (err < 0 && err != -ENODATA)
        meta_api_error(q, err, "file %" PRIu64, ino);
    else
        reply_file(m, q, ino);
}

void meta_override(struct meta_server *m, struct http_req *q)
{
    struct vs_form set = { .place = VS_PLACE_ANY };
    struct redundancy_domains domains;
    struct vs_json *j;
    const char *text;
    uint64_t ino;
    int err;

    if (!path_ino(q, &ino))
        return;
    j = meta_api_body(q);
    if (j == NULL)
        return;
    text = vs_json_get_text(j, "redundancy");
    err = text != NULL ? redundancy_set_parse(text, strlen(text), &set) : -EINVAL;
    vs_json_free(j);
    if (err < 0) {
        http_reply_error(q, 400, "invalid",
                         "redundancy must be auto, replicate:N (full copies) or rs:K+M (data + "
                         "parity), optionally followed by @disk or @bucket.");
        return;
    }
    err = domains_of(m, &domains);
    if (err == 0)
        err = redundancy_config_allows(m->meta, &set, &domains);
    if (err == -ENOSPC)
        http_reply_error(
            q, 409, "domains",
            "That scheme needs %d failure domains, and there are %u; add storage nodes.",
            set.red.k + set.red.m, domains.of[set.place]);
    else if (err == -EPERM && redundancy_is_single_parity(&set.red))
        http_reply_error(
            q, 409, "weak",
            "That scheme survives the loss of only one node; to accept this, first set "
            "single_parity to yes in /redundancy/config.");
    else if (err == -EPERM)
        http_reply_error(q, 409, "weak",
                         "That scheme survives the loss of %u nodes, the default scheme of %u; "
                         "choose one that survives as many.",
                         set.red.m, redundancy_usual(&domains).m);
    else if (err < 0)
        meta_api_error(q, err, "the storage nodes");
    else
        override(m, q, ino, &set);
}

void meta_override_end(struct meta_server *m, struct http_req *q)
{
    const struct vs_form none = { .place = VS_PLACE_ANY };
    uint64_t ino;

    if (path_ino(q, &ino))
        override(m, q, ino, &none);
}

/* ---- all files ---- */

void meta_redundancy_config(struct meta_server *m, struct http_req *q)
{
    struct redundancy_domains domains;
    struct redundancy_rules rules;
    int err = domains_of(m, &domains);

    if (err == 0)
        err = redundancy_config_read(m->meta, &rules);
    if (err < 0)
        meta_api_error(q, err, "the settings");
    else
        http_reply_json(q, 200, redundancy_config_json(&rules, &domains));
}

void meta_redundancy_config_set(struct meta_server *m, struct http_req *q)
{
    struct vs_json *changes = meta_api_body(q);
    char why[VS_WHY_BYTES] = "";
    struct redundancy_domains domains;
    struct redundancy_rules rules;
    int err;

    if (changes == NULL)
        return;
    err = domains_of(m, &domains);
    if (err == 0)
        err = redundancy_config_change(m->meta, &vs_clock_system, changes, &domains, &rules, why);
    vs_json_free(changes);
    if (why[0] != '\0')
        http_reply_error(q, 400, "invalid", "%s.", why);
    else if (err < 0)
        meta_api_error(q, err, "the settings");
    else
        http_reply_json(q, 200, redundancy_config_json(&rules, &domains));
}

static bool any_sums(const struct chunk_sums *s)
{
    (void)s;
    return true;
}

static void add_set(void *arg, const struct chunk_set *set)
{
    form_sums_add(arg, set);
}

static void reply_sums(struct meta_server *m, struct http_req *q, bool by_form)
{
    struct form_sums s = { .count = 0 };
    int err = meta_sets_each(m->meta, any_sums, add_set, &s);
    struct vs_json *j;

    if (err < 0) {
        meta_api_error(q, err, "the chunks");
        return;
    }
    j = vs_json_object();
    form_sum_json(&s.all, j);
    if (by_form) {
        vs_json_set_double(
            j, "saved_of_three_copies",
            s.all.bytes > 0 ? 1 - (double)s.all.stored_bytes / (3 * (double)s.all.bytes) : 0);
        vs_json_set(j, "forms", form_sums_json(&s));
    }
    http_reply_json(q, 200, j);
}

void meta_redundancy_efficiency(struct meta_server *m, struct http_req *q)
{
    reply_sums(m, q, true);
}

void meta_storage_overhead(struct meta_server *m, struct http_req *q)
{
    reply_sums(m, q, false);
}

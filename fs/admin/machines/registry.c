/* registry: keeps the revisions of the list of machines as attributes of the root directory. */
#include "fs/admin/machines/registry.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/conf.h"
#include "meta/client/http.h"
#include "meta/client/root_attr.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#define PREFIX         "user.vstack.machines:"
#define NAME_BYTES     (sizeof(PREFIX) + 20)
#define REVISIONS_KEPT 8
#define ATTEMPTS_MAX   64

static int explain(int err, char *why)
{
    if (err == -VS_EDOWN)
        return vs_explain(
            err, why,
            "no majority of the metadata replicas responds; check that their machines "
            "are up and that TCP port %d is open",
            MACHINE_REPLICA_PORT);
    if (err == -ESTALE)
        return vs_explain(err, why, "the metadata replicas belong to another cluster");
    return vs_explain(err, why, "cannot access the list of machines: %s", vs_err_text(err));
}

int registry_open(struct registry *r, const struct cluster_json *file, char why[VS_WHY_BYTES])
{
    const char *origins[CLUSTER_METAS_MAX];
    struct meta_http_config config = { .origins = origins, .cluster = file->cluster };
    int err;

    *r = (struct registry){ .meta = NULL };
    for (unsigned i = 0; i < file->metas_count; i++)
        if (file->metas[i].url[0] != '\0')
            origins[config.origin_count++] = file->metas[i].url;
    err = config.origin_count > 0 ? vs_exec_start(&r->exec, "registry", 1) : -VS_EDOWN;
    if (err == 0)
        err = http_client_start(&r->client, r->exec);
    config.client = r->client;
    config.exec = r->exec;
    if (err == 0)
        err = meta_http_open(&r->meta, &config);
    if (err == 0)
        return 0;
    registry_close(r);
    return explain(err, why);
}

void registry_close(struct registry *r)
{
    meta_client_stop(r->meta);
    http_client_stop(r->client);
    vs_exec_stop(r->exec);
    *r = (struct registry){ .meta = NULL };
}

/* ---- revisions ---- */

struct revisions {
    uint64_t oldest, newest; /* 0: there is none */
};

static void revision_name(uint64_t revision, char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, PREFIX "%" PRIu64, revision);
}

static int find_revisions(struct registry *r, struct revisions *ret)
{
    struct meta_req q = { .op = META_LISTXATTR, .ino = NS_INO_ROOT };
    int err = meta_call(r->meta, &q);

    *ret = (struct revisions){ 0, 0 };
    if (err == 0)
        err = vs_buf_append(&q.bytes, "", 1, SIZE_MAX);
    for (size_t at = 0; err == 0 && at < q.bytes.len;) {
        const char *name = (const char *)q.bytes.data + at;
        uint64_t revision;

        at += strlen(name) + 1;
        if (strncmp(name, PREFIX, strlen(PREFIX)) != 0 ||
            vs_conf_number(name + strlen(PREFIX), 1, UINT32_MAX, &revision) < 0)
            continue;
        if (revision > ret->newest)
            ret->newest = revision;
        if (ret->oldest == 0 || revision < ret->oldest)
            ret->oldest = revision;
    }
    vs_buf_close(&q.bytes);
    return err;
}

/* -EEXIST: another change has created this revision. */
static int create_revision(struct registry *r, const struct machine_list *list, char *why)
{
    VS_AUTO_FREE char *text = NULL;
    struct revisions stored;
    char name[NAME_BYTES];
    int err = machine_list_print(list, &text, why);

    if (err < 0)
        return err;
    revision_name(list->revision, name);
    err = root_attr_write(r->meta, &vs_clock_system, name, text, strlen(text), XATTR_CREATE);
    if (err == 0)
        err = find_revisions(r, &stored);
    /* The name may have been free only because that revision was already deleted. */
    if (err == 0 && stored.newest >= list->revision + REVISIONS_KEPT)
        err = -EEXIST;
    while (err == 0 && stored.oldest + REVISIONS_KEPT <= stored.newest) {
        revision_name(stored.oldest, name);
        if (root_attr_write(r->meta, &vs_clock_system, name, "", 0, 0) < 0 ||
            find_revisions(r, &stored) < 0)
            break; /* The next change deletes it. */
    }
    return err < 0 ? explain(err, why) : 0;
}

int registry_read(struct registry *r, struct machine_list *ret, char why[VS_WHY_BYTES])
{
    struct vs_buf text = { 0 };
    struct revisions stored;
    char name[NAME_BYTES];
    int err = find_revisions(r, &stored);

    memset(ret, 0, sizeof(*ret));
    if (err < 0 || stored.newest == 0)
        return err < 0 ? explain(err, why) : 0;
    revision_name(stored.newest, name);
    err = root_attr_read(r->meta, name, &text);
    if (err < 0 || text.len == 0)
        err = explain(err < 0 ? err : -EAGAIN, why);
    else
        err = machine_list_parse(ret, (const char *)text.data, text.len, why);
    ret->revision = stored.newest;
    vs_buf_close(&text);
    return err;
}

/* Returns 1 if the list has changed. */
static int edit_newest(struct registry *r, registry_edit_fn *edit, void *arg,
                       struct machine_list *list, char *why)
{
    VS_AUTO_FREE char *before = NULL, *after = NULL;
    int err = registry_read(r, list, why);

    if (err == 0 && list->revision == 0)
        return vs_explain(-ENOENT, why,
                          "this cluster has no list of machines: it was not created by vstackfs "
                          "setup, or that command has not finished");
    if (err == 0)
        err = machine_list_print(list, &before, why);
    if (err == 0)
        err = edit(arg, list, why);
    if (err == 0)
        err = machine_list_print(list, &after, why);
    return err == 0 ? strcmp(before, after) != 0 : err;
}

int registry_update(struct registry *r, registry_edit_fn *edit, void *arg, struct machine_list *ret,
                    char why[VS_WHY_BYTES])
{
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        int err = edit_newest(r, edit, arg, ret, why);

        if (err <= 0)
            return err;
        ret->revision++;
        err = create_revision(r, ret, why);
        if (err != -EEXIST)
            return err;
    }
    return explain(-EBUSY, why);
}

int registry_publish(struct registry *r, const struct machine_list *list, char why[VS_WHY_BYTES])
{
    struct revisions stored;
    int err = find_revisions(r, &stored);

    if (err < 0)
        return explain(err, why);
    err = stored.newest < list->revision ? create_revision(r, list, why) : 0;
    return err == -EEXIST ? 0 : err;
}

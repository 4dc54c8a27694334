/* agent: the polling loop. */
#include "fs/admin/machines/agent.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/utf8.h"
#include "common/cluster/identity_update.h"
#include "fs/admin/machines/apply.h"
#include "fs/admin/machines/recovery_watch.h"
#include "fs/admin/machines/registry.h"
#include <stdio.h>
#include <string.h>
#include <time.h>

/* The list is also applied this often, which renews expired certificates. */
#define REAPPLY_NS (3600 * VS_NS_PER_S)

struct agent {
    struct machine_local local;
    struct cluster_json file;
    struct registry registry;
    struct machine_list saved, list;
    uint64_t applied; /* revision */
    int64_t applied_ns;
    unsigned first_replica; /* of the applied list */
    bool is_watching;
    char logged[VS_WHY_BYTES];
};

/* The list accepts only printable UTF-8, and a path may have any bytes. */
static void set_error(struct machine_disk *disk, const char *sentence)
{
    size_t len = (size_t)snprintf(disk->error, sizeof(disk->error), "%.*s",
                                  (int)sizeof(disk->error) - 1, sentence);

    for (size_t at = 0, n; at < len; at += n) {
        uint32_t code;

        n = vs_utf8_char((const uint8_t *)disk->error + at, len - at, &code);
        if (n == 0 || code < ' ' || code == 0x7f) {
            disk->error[at] = '?';
            n = 1;
        }
    }
}

static void confirm_recovery(const struct agent *a, struct machine_list *list)
{
    struct machine *self = machine_list_find(list, a->local.name);

    if (self == NULL || !self->is_pending || vs_id_cmp(&self->uuid, &a->local.uuid) != 0 ||
        a->first_replica != machine_list_first_replica(list))
        return;
    self->is_pending = false;
    (void)machine_list_grow(list);
}

static int report_state(void *arg, struct machine_list *list, char why[VS_WHY_BYTES])
{
    const struct agent *a = arg;

    confirm_recovery(a, list);
    for (unsigned i = 0; i < list->disk_count; i++) {
        struct machine_disk *disk = &list->disks[i];

        if (strcmp(disk->machine, a->local.name) == 0)
            set_error(disk, machine_check_new_disk(&a->local, &a->file.cluster, disk, why) < 0
                                ? why
                                : "");
    }
    return 0;
}

static int apply(struct agent *a, const struct machine_list *list, char *why)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    int r;

    if (list->revision == a->applied && now_ns - a->applied_ns < REAPPLY_NS)
        return 0;
    r = machine_apply(&a->local, list, why);
    if (r < 0)
        return r;
    if (list->revision != a->applied)
        vs_info("list of machines: revision %llu -> applied", (unsigned long long)list->revision);
    a->applied = list->revision;
    a->applied_ns = now_ns;
    a->first_replica = machine_list_first_replica(list);
    return 0;
}

/* Renew this machine's client certificate, which no mount does if there is none. */
static int refresh_identity(struct agent *a, char *why)
{
    struct identity_update_config config = { .dir = NULL };
    int r = a->local.is_client ? 0 : machine_certify_client(&a->local, why);

    if (r == 0)
        r = machine_load_cluster(&a->file, why);
    if (r < 0)
        return r;
    for (unsigned i = 0; i < a->file.metas_count; i++)
        identity_update_add(&config, a->file.metas[i].url);
    if (a->registry.meta != NULL)
        identity_update_once(&config);
    r = http_identity_reload("", why);
    return r < 0 ? r : 0;
}

static int fetch(struct agent *a, char *why)
{
    int r = a->registry.meta == NULL ? registry_open(&a->registry, &a->file, why) : 0;

    if (r == 0 && a->local.is_client)
        return registry_read(&a->registry, &a->list, why);
    if (r == 0)
        r = registry_publish(&a->registry, &a->saved, why);
    return r < 0 ? r : registry_update(&a->registry, report_state, a, &a->list, why);
}

static int poll_once(struct agent *a, char *why)
{
    char ignored[VS_WHY_BYTES];
    int r = machine_local_load(&a->local, why);

    if (r < 0 || !a->local.is_member)
        return r;
    r = refresh_identity(a, why);
    if (r == 0)
        r = machine_saved_list(&a->saved, why);
    if (r < 0)
        return r;
    if (!a->is_watching)
        a->is_watching = recovery_watch_start(&a->file.cluster, &a->saved) == 0;
    /* An interrupted change may be what keeps the metadata down, so finish it first. */
    if (a->registry.meta == NULL) {
        (void)apply(a, &a->saved, ignored);
        r = machine_load_cluster(&a->file, why);
    }
    if (r == 0)
        r = fetch(a, why);
    if (r == 0)
        return apply(a, &a->list, why);
    registry_close(&a->registry); /* cluster.json may have other addresses next time. */
    return r;
}

int machine_agent_run(char why[VS_WHY_BYTES])
{
    const struct timespec pause = { AGENT_POLL_MS / 1000, AGENT_POLL_MS % 1000 * VS_NS_PER_MS };
    VS_AUTO_FREE struct agent *a = calloc(1, sizeof(*a));
    int r =
        a != NULL ? machine_local_load(&a->local, why) : vs_explain(-ENOMEM, why, "out of memory");

    if (r < 0)
        return r;
    for (;;) {
        if (poll_once(a, why) == 0)
            why[0] = '\0';
        else if (strcmp(why, a->logged) != 0)
            vs_warn("machine %s: %s -> retrying", a->local.name, why);
        snprintf(a->logged, sizeof(a->logged), "%s", why);
        nanosleep(&pause, NULL);
    }
}

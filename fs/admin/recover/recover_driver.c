/* recover_driver: a salvage can take days, so several replicas share one: its result is backed up,
 * and restored for each. The only directories that are removed are those that this run has made. */
#include "fs/admin/recover/recover_driver.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/crypt/key_source.h"
#include "common/os/text_file.h"
#include "fs/admin/machines/directory.h"
#include "fs/mount/start/read_only.h"
#include "meta/model/schema.h"
#include "meta/names/store.h"
#include "meta/replica/replica.h"
#include "meta/rescue/backup.h"
#include "meta/rescue/rebuild.h"
#include "meta/rescue/restore.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

struct driver {
    const struct recover_site *site;
    void *arg;
    const struct recover_options *options;
    struct salvage_result *result;
    char *why;
    struct recover_plan plan;
    struct key_source key;
    bool owns_targets; /* They did not exist before the build, and nothing uses them. */
};

/* ---- backups ---- */

static int write_backup(void *arg, const void *bytes, size_t len)
{
    return fd_write_all(*(int *)arg, bytes, len);
}

int recover_back_up_client(struct meta_client *meta, const char *data, struct recover_backup *ret)
{
    VS_AUTO_FREE char *name = NULL;
    struct meta_backup_result result;

    ret->fd = -1;
    if (asprintf(&name, "%s/recover.XXXXXX", data) < 0)
        return -ENOMEM;
    ret->fd = mkostemp(name, O_CLOEXEC);
    if (ret->fd < 0)
        return -errno;
    (void)unlink(name);
    snprintf(ret->path, sizeof(ret->path), "/proc/self/fd/%d", ret->fd);
    return meta_backup(meta, false, vs_real_ns(&vs_clock_system), write_backup, &ret->fd, &result);
}

int recover_back_up_directory(const char *dir, const char *data, struct recover_backup *ret)
{
    char shadow[SHADOW_PATH_BYTES];
    const struct meta_replica_config config = { .dir = shadow, .clock = &vs_clock_system };
    struct meta_client *meta;
    int r = shadow_create_meta(dir, shadow);

    if (r == 0)
        r = meta_replica_alone(&meta, &config);
    if (r == 0) {
        r = recover_back_up_client(meta, data, ret);
        meta_client_stop(meta);
    }
    shadow_remove(shadow);
    return r;
}

static void backup_close(struct recover_backup *b)
{
    if (b->fd >= 0)
        close(b->fd);
    b->fd = -1;
}

/* ---- the new directories ---- */

static int claim_targets(struct driver *d)
{
    struct stat st;

    for (unsigned i = 0; i < d->plan.target_count; i++)
        if (lstat(d->plan.targets[i].dir, &st) == 0)
            return vs_explain(-EEXIST, d->why,
                              "%.300s was created meanwhile; run this command "
                              "again" RECOVER_UNCHANGED,
                              d->plan.targets[i].dir);
    d->owns_targets = true;
    return 0;
}

static void remove_targets(struct driver *d)
{
    char acceptor[RECOVER_PATH_BYTES + 16], ignored[VS_WHY_BYTES];

    VS_ASSERT(d->owns_targets);
    for (unsigned i = 0; i < d->plan.target_count; i++) {
        const char *dir = d->plan.targets[i].dir;

        snprintf(acceptor, sizeof(acceptor), "%s/acceptor", dir);
        (void)ns_store_remove(dir);
        (void)kv_rocks_remove(acceptor);
        (void)directory_remove(dir, ignored); /* The next run sets aside or skips what is left. */
    }
}

static void discard_targets(struct driver *d)
{
    if (d->owns_targets)
        remove_targets(d);
    d->owns_targets = false;
}

/* The namespace names the former replicas. The next change of members starts from epoch 1. */
static int forget_members(const struct recover_target *target)
{
    const struct ns_key members = ns_key(NS_T_MEMBERS);
    struct ns_store store;
    int r = ns_store_open(&store, target->dir, false);

    if (r < 0)
        return r;
    r = meta_rebuild_drop(store.kv, &members);
    if (r == 0)
        r = kv_flush(store.kv);
    ns_store_close(&store);
    return r;
}

static int restore_targets(struct driver *d, const struct recover_backup *backup)
{
    struct meta_restored restored;
    int r = 0;

    for (unsigned i = 0; r == 0 && i < d->plan.target_count; i++) {
        const struct recover_target *target = &d->plan.targets[i];
        const struct meta_restore_config config = { .path = backup->path,
                                                    .into = target->dir,
                                                    .id = target->id };

        r = meta_restore(&config, &restored, d->why);
        if (r == 0)
            r = forget_members(target);
    }
    return r;
}

static int salvage_first_target(struct driver *d, const struct recover_backup *present)
{
    const struct recover_options *o = d->options;
    const struct recover_target *target = &d->plan.targets[0];
    const struct salvage_config config = { .dirs = d->plan.places,
                                           .dir_count = d->plan.node_count,
                                           .into = target->dir,
                                           .id = target->id,
                                           .key_source = &d->key,
                                           .is_full = o->is_full,
                                           .dry_run = o->dry_run,
                                           .base_meta = d->plan.old_metadata,
                                           .base_backup = o->backup,
                                           .present = present->fd >= 0 ? present->path : NULL,
                                           .say = o->report,
                                           .progress = o->progress,
                                           .arg = o->arg };
    const int r = salvage_run(&config, d->result, d->why);

    return r < 0 || o->dry_run ? r : forget_members(target);
}

static int copy_first_target(struct driver *d)
{
    struct recover_backup salvaged = { .fd = -1 };
    int r = recover_back_up_directory(d->plan.targets[0].dir, d->plan.data, &salvaged);

    remove_targets(d);
    if (r == 0)
        r = restore_targets(d, &salvaged);
    backup_close(&salvaged);
    return r;
}

/* ---- the steps ---- */

static int build_planned(struct driver *d)
{
    const enum recover_action action = d->plan.action;
    const bool is_dry = d->options->dry_run;
    struct recover_backup present = { .fd = -1 };
    int r = is_dry ? 0 : claim_targets(d);

    VS_ASSERT(d->plan.node_count > 0 && d->plan.target_count > 0);
    if (r == 0 && action != RECOVER_SALVAGE)
        r = d->site->back_up(d->arg, &present);
    if (r == 0 && action != RECOVER_KEEP)
        r = salvage_first_target(d, &present);
    else if (r == 0 && !is_dry)
        r = restore_targets(d, &present);
    backup_close(&present);
    return r < 0 ? r : d->site->examine(d->arg);
}

static int build(struct driver *d)
{
    int r;

    d->key.file = d->options->key_file != NULL ? d->options->key_file : d->plan.key_file;
    d->key.may_ask = isatty(STDIN_FILENO) == 1;
    r = build_planned(d);
    while (r == RECOVER_PLAN_AGAIN) {
        discard_targets(d);
        r = d->site->plan(d->arg, &d->plan);
        if (r == 0)
            r = build_planned(d);
    }
    key_source_wipe(&d->key);
    return r;
}

static int finish(struct driver *d)
{
    int r = 0;

    if (d->result->lost > 0 && !d->options->force)
        return vs_explain(-ENODATA, d->why,
                          "%llu losses: see above. Bring the missing disks back, or give them with "
                          "--disk; to accept the losses, add --force" RECOVER_UNCHANGED,
                          (unsigned long long)d->result->lost);
    if (d->plan.action != RECOVER_KEEP && d->plan.target_count > 1)
        r = copy_first_target(d);
    return r < 0 ? r : d->site->finish(d->arg);
}

static int rebuild(struct driver *d)
{
    const bool is_dry = d->options->dry_run;
    int r = is_dry || d->site->prepare == NULL ? 0 : d->site->prepare(d->arg);

    if (r < 0)
        return r;
    d->why[0] = '\0';
    r = build(d);
    if (r == 0 && !is_dry)
        r = finish(d);
    VS_ASSERT(r <= 0);
    if (r == 0)
        return 0;
    discard_targets(d);
    if (d->why[0] != '\0')
        return r;
    return vs_explain(r, d->why, "cannot build the metadata in %.300s: %s" RECOVER_UNCHANGED,
                      d->plan.data, vs_err_text(r));
}

int recover_run(const struct recover_site *site, void *arg, const struct recover_options *options,
                struct salvage_result *result, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct driver *d = calloc(1, sizeof(*d));
    int r;

    if (d == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    d->site = site;
    d->arg = arg;
    d->options = options;
    d->result = result;
    d->why = why;
    r = site->plan(arg, &d->plan);
    if (r == 0)
        r = options->confirm(options->arg, &d->plan, why);
    if (r < 0 || d->plan.action == RECOVER_NOTHING)
        return r;
    if (d->plan.action != RECOVER_REPLACE)
        r = rebuild(d);
    /* The targets stay whatever happens now, because even a failed step may have put them in use.
     */
    return r < 0 || options->dry_run ? r : site->install(arg);
}

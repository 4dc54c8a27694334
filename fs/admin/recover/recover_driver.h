/* recover_driver: the steps of `vstackfs recover`, for every kind of library.
 *
 * Happy path: a plan is made and confirmed; new metadata is built in new directories; the losses
 * are accepted; and only then it is installed. Failure: until that last step the new directories
 * are removed again, and the present metadata is untouched. Nodes are only read.
 *
 * A site supplies the evidence and the installation: the directories of one machine
 * (fs/admin/recover/recover.h), or a cluster from setup (fs/admin/recover/setup_recover.c).
 *
 * Threads: one. */
#ifndef VS_FS_ADMIN_RECOVER_RECOVER_DRIVER_H
#define VS_FS_ADMIN_RECOVER_RECOVER_DRIVER_H

#include "common/cluster/json.h"
#include "fs/admin/recover/recover_choice.h"
#include "meta/client/client.h"
#include "meta/rescue/salvage.h"

#define RECOVER_UNCHANGED  "; nothing was changed"
#define RECOVER_PATH_BYTES 4096
#define RECOVER_PLAN_AGAIN 1

/* A directory for new metadata, which must not exist when the build begins. */
struct recover_target {
    char dir[RECOVER_PATH_BYTES];
    uint16_t id; /* of the replica; 0: a mount holds it */
};

/* The texts belong to the site. */
struct recover_plan {
    enum recover_state state; /* of the present metadata */
    enum recover_action action;
    const char *data;          /* the data directory */
    const char *const *places; /* the directories or URLs of the nodes that are read */
    unsigned node_count;
    const char *old_metadata; /* see salvage_config.base_meta */
    const char *key_file;     /* that of the mount, or NULL */
    struct recover_target targets[CLUSTER_METAS_MAX];
    unsigned target_count;
};

struct recover_options {
    const char *const *lost; /* the machines and nodes of a cluster that may be silent */
    unsigned lost_count;
    const char *const *disks;
    unsigned disk_count;
    const char *key_file; /* default: that of the mount, or the terminal */
    bool is_full;         /* see salvage_config */
    bool dry_run;
    bool force;         /* go ahead although the salvage reports losses */
    bool keep;          /* go on with the present metadata, whatever it lacks */
    const char *backup; /* see salvage_config.base_backup */
    salvage_say_fn *report;
    void (*progress)(void *arg, const struct salvage_progress *p);
    /* Show the plan, and ask. Called once, when the checks have passed. After an error, `why` is a
     * sentence. */
    int (*confirm)(void *arg, const struct recover_plan *plan, char why[VS_WHY_BYTES]);
    void *arg; /* of these three functions */
};

/* A backup of metadata, in a file without a name. */
struct recover_backup {
    int fd; /* negative: there is none */
    char path[32];
};

/* The steps of a site, in their order. Each returns 0 or a negative errno, and may explain that in
 * the `why` of recover_run(). */
struct recover_site {
    /* Gather the evidence, and choose the action. This changes nothing. */
    int (*plan)(void *arg, struct recover_plan *ret);
    /* Keep others away from the metadata. May be NULL. Not in a dry run. */
    int (*prepare)(void *arg);
    /* Back up the present metadata for a merge or --keep. A dry run may leave *ret empty. */
    int (*back_up)(void *arg, struct recover_backup *ret);
    /* Look at the result, before its losses count. RECOVER_PLAN_AGAIN: it has shown that the plan
     * was outdated. A dry run has no directory, and ends here. */
    int (*examine)(void *arg);
    /* Complete the targets, and make the last checks. */
    int (*finish)(void *arg);
    /* Put the targets in use, or replace single replicas. This cannot be undone. */
    int (*install)(void *arg);
};

/* `arg` is that of the site's steps. -ENODATA: there are losses that the user has not accepted.
 * `result` is filled in if there was a salvage. */
int recover_run(const struct recover_site *site, void *arg, const struct recover_options *options,
                struct salvage_result *result, char why[VS_WHY_BYTES]);

/* For a site's back_up(): of running replicas, or of the directory `dir`, which stays unchanged.
 * The file takes space in `data`. The driver closes *ret, also after an error. */
int recover_back_up_client(struct meta_client *meta, const char *data, struct recover_backup *ret);
int recover_back_up_directory(const char *dir, const char *data, struct recover_backup *ret);

#endif

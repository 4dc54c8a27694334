/* recover_plan: the options and the plan of `vstackfs recover`, which both of its drivers use: that
 * for one machine (fs/admin/commands/recover.h) and that for a cluster from setup (setup.h).
 *
 * Threads: one. */
#ifndef VS_FS_ADMIN_SETUP_RECOVER_PLAN_H
#define VS_FS_ADMIN_SETUP_RECOVER_PLAN_H

#include "fs/admin/setup/recover_choice.h"
#include "meta/client/client.h"
#include "meta/rescue/salvage.h"

struct recover_plan {
    enum recover_state state; /* of the present metadata */
    enum recover_action action;
    unsigned node_count; /* that are read */
    const char *data;    /* the directory that gets the new metadata */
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

/* A backup of the present metadata, in a file without a name. */
struct recover_backup {
    int fd; /* negative: there is none */
    char path[32];
};

/* The file takes space in `dir`. Close *ret also after an error. */
int recover_backup_make(struct meta_client *meta, const char *dir, struct recover_backup *ret);
void recover_backup_close(struct recover_backup *b);

/* Return what the options say about a salvage. `present` may have no backup. */
struct salvage_config recover_salvage_config(const struct recover_options *o,
                                             const struct recover_backup *present);
/* -ENODATA: the salvage has reported losses that the user has not accepted. */
int recover_check_losses(const struct recover_options *o, const struct salvage_result *result,
                         char why[VS_WHY_BYTES]);

#endif

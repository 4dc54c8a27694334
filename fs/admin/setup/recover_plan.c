/* recover_plan: see the header. */
#include "fs/admin/setup/recover_plan.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/text_file.h"
#include "meta/rescue/backup.h"
#include <fcntl.h>
#include <stdio.h>

static int write_backup(void *arg, const void *bytes, size_t len)
{
    return fd_write_all(*(int *)arg, bytes, len);
}

int recover_backup_make(struct meta_client *meta, const char *dir, struct recover_backup *ret)
{
    VS_AUTO_FREE char *name = NULL;
    struct meta_backup_result result;

    ret->fd = -1;
    if (asprintf(&name, "%s/recover.XXXXXX", dir) < 0)
        return -ENOMEM;
    ret->fd = mkostemp(name, O_CLOEXEC);
    if (ret->fd < 0)
        return -errno;
    (void)unlink(name);
    snprintf(ret->path, sizeof(ret->path), "/proc/self/fd/%d", ret->fd);
    return meta_backup(meta, false, vs_real_ns(&vs_clock_system), write_backup, &ret->fd, &result);
}

void recover_backup_close(struct recover_backup *b)
{
    if (b->fd >= 0)
        close(b->fd);
    b->fd = -1;
}

struct salvage_config recover_salvage_config(const struct recover_options *o,
                                             const struct recover_backup *present)
{
    return (struct salvage_config){ .is_full = o->is_full,
                                    .dry_run = o->dry_run,
                                    .base_backup = o->backup,
                                    .present = present->fd >= 0 ? present->path : NULL,
                                    .say = o->report,
                                    .progress = o->progress,
                                    .arg = o->arg };
}

int recover_check_losses(const struct recover_options *o, const struct salvage_result *result,
                         char why[VS_WHY_BYTES])
{
    if (result->lost == 0 || o->force)
        return 0;
    return vs_explain(-ENODATA, why,
                      "%llu losses: see above. Bring the missing disks back, or give them with "
                      "--disk; to accept the losses, add --force; nothing was changed",
                      (unsigned long long)result->lost);
}

/* lost_name: see the header. */
#include "fs/mount/inode/lost_name.h"
#include "common/base/cleanup.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/vsfs.h"
#include <stdlib.h>

struct lost_name {
    struct vs_job job;
    struct vsfs *fs;
    struct inode *inode;
};

void lost_name_begin(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    i->losing_names++;
}

static void subtracted(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    i->losing_names--;
}

static void lost_name_job(struct vs_job *job)
{
    struct lost_name *l = vs_container_of(job, struct lost_name, job);

    subtracted(l->inode);
    inode_put(l->fs->inodes, l->inode);
    free(l);
}

void lost_name_end(struct vsfs *fs, struct inode *i, uint64_t parent, const char *name, size_t len)
{
    struct lost_name *l = fs->notify != NULL ? malloc(sizeof(*l)) : NULL;

    if (l == NULL) { /* Without memory the kernel may keep a wrong count until it asks again. */
        subtracted(i);
        return;
    }
    *l = (struct lost_name){ .job = { .fn = lost_name_job },
                             .fs = fs,
                             .inode = inode_ref(i, fs->inodes) };
    notify_entry(fs->notify, parent, name, len);
    notify_fence(fs->notify, &l->job);
}

bool lost_name_is_pending(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->losing_names > 0;
}

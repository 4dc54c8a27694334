/* probe: a job of the read threads, so that a slow disk does not delay the commit thread. */
#include "common/base/cleanup.h"
#include "node/disk/impl.h"

#include <errno.h>
#include <fcntl.h>

int sb_probe_read(struct vs_io *io)
{
    alignas(SB_BLOCK_BYTES) uint8_t block[SB_BLOCK_BYTES];
    struct vs_file *f;
    int r = sb_open_direct(io, SB_IDENT_NAME, &f);

    if (r < 0)
        return r;
    r = vs_file_pread_full(f, block, sizeof(block), 0);
    if (r < 0) /* One bad sector is no dead disk; the scrub rewrites it. */
        r = vs_file_pread_full(f, block, sizeof(block), SB_BLOCK_BYTES);
    /* Without this, the cached file would let the store be reopened on the dead disk. */
    if (r == -EIO && vs_file_fd(f) >= 0)
        (void)posix_fadvise(vs_file_fd(f), 0, 0, POSIX_FADV_DONTNEED);
    vs_file_close(f);
    return r;
}

static void probe_job(struct vs_job *job)
{
    struct sb_store *s = vs_container_of(job, struct sb_store, probe.job);

    pthread_mutex_lock(&s->lock);
    s->probe.began_ns = vs_now_ns(&vs_clock_system);
    pthread_mutex_unlock(&s->lock);
    sb_stall_note_ident_io(s, true);
    if (sb_probe_read(s->io) == -EIO)
        sb_store_fail(s, -EIO, "Its disk cannot be read");
    sb_stall_note_ident_io(s, false);
    VS_LOCK_SCOPE(&s->lock);
    s->probe.is_queued = false;
    s->probe.began_ns = 0;
    s->probe.due_ns = vs_now_ns(&vs_clock_system) + SB_PROBE_NS;
}

/* A disk of unknown type, such as a ZFS pool or a virtual disk, may be a hard disk. */
static bool never_sleeps(const struct vs_io_space *space)
{
    return space->disk_type != DISK_UNKNOWN && space->standby_s == 0;
}

void sb_probe_tick(struct sb_store *s, bool was_used, int64_t now_ns)
{
    struct sb_probe *p = &s->probe;

    if (p->due_ns == 0)
        p->due_ns = now_ns + SB_PROBE_NS;
    if (!s->threads || s->stopping || p->is_queued || now_ns < p->due_ns ||
        !(was_used || never_sleeps(&s->space)))
        return;
    p->is_queued = true;
    p->job.fn = probe_job;
    vs_exec_submit(s->read_exec, &p->job);
}

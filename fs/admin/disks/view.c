/* view: see the header. */
#include "fs/admin/disks/view.h"
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "common/os/thread.h"
#include "fs/admin/host/program.h"
#include <fcntl.h>
#include <linux/loop.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>

#define LOOP_ATTEMPTS_MAX 64
#define LOCK_WAIT_MS      30000
#define MOUNT_POINT       "/tmp" /* in a private namespace; any directory would do */
#define MOUNT_OPTIONS     "ro,nodev,nosuid,noexec"

/* ---- the loop device ---- */

/* The lock keeps udev from assembling arrays from the view, and from linking its UUID. */
static int configure_loop(const char *device, const struct loop_config *config)
{
    const int fd = open(device, O_RDONLY | O_CLOEXEC);
    int r;

    if (fd < 0)
        return -errno;
    r = vs_dir_lock(fd, LOCK_WAIT_MS);
    if (r >= 0 && ioctl(fd, LOOP_CONFIGURE, config) < 0)
        r = -errno;
    if (r >= 0)
        return fd;
    close(fd);
    return r;
}

/* The kernel does not reserve the device that it names, so another program may take it first. */
static int attach_loop(const struct loop_config *config, char ret_device[VIEW_DEVICE_BYTES])
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    VS_LOCK_SCOPE(&lock);
    VS_AUTO_FD int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    int r = control < 0 ? -errno : -EBUSY;

    for (unsigned i = 0; r == -EBUSY && i < LOOP_ATTEMPTS_MAX; i++) {
        const int number = ioctl(control, LOOP_CTL_GET_FREE);

        if (number < 0)
            return -errno;
        snprintf(ret_device, VIEW_DEVICE_BYTES, "/dev/loop%d", number);
        r = configure_loop(ret_device, config);
    }
    return r;
}

int disk_view_open(const struct disk_claim *c, uint64_t start, uint64_t bytes,
                   char ret_device[VIEW_DEVICE_BYTES], char why[VS_WHY_BYTES])
{
    struct loop_config config = {
        .block_size = c->sector_bytes,
        .info = { .lo_offset = start,
                  .lo_sizelimit = bytes,
                  .lo_flags = LO_FLAGS_READ_ONLY | LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO },
    };
    char path[VIEW_DEVICE_BYTES];
    VS_AUTO_FD int reader = -1;
    int r;

    snprintf(path, sizeof(path), "/proc/self/fd/%d", c->fd);
    reader = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (reader < 0)
        return vs_explain(-EIO, why, "cannot be opened: %s", strerror(errno));
    r = disk_claim_check_identity(&(struct disk_claim){ .fd = reader, .sequence = c->sequence },
                                  why);
    if (r < 0)
        return r;
    config.fd = (unsigned)reader;
    r = attach_loop(&config, ret_device);
    if (r < 0)
        return vs_explain(r, why, "no loop device to read it with: %s", vs_err_text(r));
    return r;
}

/* ---- the mount ---- */

struct mount_job {
    const char *device, *fs_type;
    char *why;
    int result;
};

/* Only the calling thread enters the namespace. mount(8) knows helpers such as ntfs-3g. */
static int mount_privately(const char *device, const char *fs_type, char *why)
{
    /* The default subvolume may hide the others. */
    const char *options =
        strcmp(fs_type, "btrfs") == 0 ? MOUNT_OPTIONS ",subvolid=5" : MOUNT_OPTIONS;
    char ignored[VS_WHY_BYTES];
    int fd;

    if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
        return vs_explain(-EIO, why, "no mount namespace to read it in: %s", strerror(errno));
    if (program_run(PROGRAM_ARGV("mount", "-n", "-t", fs_type, "-o", options, device, MOUNT_POINT),
                    NULL, NULL, ignored) < 0)
        return vs_explain(-EIO, why,
                          "its %s is damaged, was not unmounted cleanly, or has no driver here",
                          fs_type);
    fd = open(MOUNT_POINT, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        fd = vs_explain(-EIO, why, "its %s is unreadable: %s", fs_type, strerror(errno));
    (void)umount2(MOUNT_POINT, MNT_DETACH); /* A FUSE helper would keep the namespace alive. */
    return fd;
}

static void *run_mount_job(void *arg)
{
    struct mount_job *job = arg;

    job->result = mount_privately(job->device, job->fs_type, job->why);
    return NULL;
}

int disk_view_mount(const char *device, const char *fs_type, char why[VS_WHY_BYTES])
{
    struct mount_job job = { .device = device, .fs_type = fs_type, .why = why };
    pthread_t thread;

    if (vs_thread_start(&thread, run_mount_job, &job) < 0)
        return vs_explain(-ENOMEM, why, "out of memory");
    pthread_join(thread, NULL);
    return job.result;
}

/* A library for LD_PRELOAD that makes a worker die at a chosen moment, by the name in a request:
 *
 *   poison        every worker aborts in the callback of the lookup
 *   die-before    the worker is killed when it reads a change of the name
 *   die-after     the worker is killed when it has applied the change, before its reply
 *   held          a change of the name gets no reply, so that its directory stays locked
 *
 * With NO_RESEND in the environment, FUSE_NOTIFY_RESEND fails as before Linux 6.9. While the file
 * $FAIL_START exists, a worker that follows another one cannot open the lock of the data directory,
 * unless its program has the inode number in that file. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define NOTIFY_RESEND 7
#define RESENT        (UINT64_C(1) << 63)

static _Atomic uint64_t fatal_reply, held_reply;
static thread_local bool is_poisoned; /* the last request of this thread */

void fuse_session_process_buf(void *session, const void *request);

static bool has_word(const void *request, size_t len, const char *word)
{
    return memmem(request, len, word, strlen(word)) != NULL;
}

ssize_t read(int fd, void *buf, size_t nbytes)
{
    ssize_t n = syscall(SYS_read, fd, buf, nbytes);
    struct fuse_in_header in;

    if (n < (ssize_t)sizeof(in))
        return n;
    memcpy(&in, buf, sizeof(in));
    if (in.len != n)
        return n;
    is_poisoned = in.opcode == FUSE_LOOKUP && has_word(buf, in.len, "poison");
    if (in.opcode == FUSE_LOOKUP || (in.unique & RESENT) != 0)
        return n;
    if (has_word(buf, in.len, "die-before"))
        raise(SIGKILL);
    if (has_word(buf, in.len, "die-after"))
        fatal_reply = in.unique;
    if (in.opcode == FUSE_MKDIR && has_word(buf, in.len, "held"))
        held_reply = in.unique;
    return n;
}

void fuse_session_process_buf(void *session, const void *request)
{
    void (*real)(void *, const void *) = dlsym(RTLD_NEXT, "fuse_session_process_buf");

    if (is_poisoned)
        abort();
    real(session, request);
}

ssize_t writev(int fd, const struct iovec *iovec, int count)
{
    const struct fuse_out_header *out = iovec[0].iov_base;
    uint64_t unique = count > 0 && iovec[0].iov_len == sizeof(*out) ? out->unique : 0;

    if (unique != 0 && unique == fatal_reply)
        raise(SIGKILL);
    while (unique != 0 && unique == held_reply && prctl(PR_SET_NAME, "held") == 0)
        pause();
    return syscall(SYS_writev, fd, iovec, count);
}

ssize_t write(int fd, const void *buf, size_t n)
{
    const struct fuse_out_header resend = { .len = sizeof(resend), .error = NOTIFY_RESEND };

    if (n != sizeof(resend) || memcmp(buf, &resend, n) != 0 || getenv("NO_RESEND") == NULL)
        return syscall(SYS_write, fd, buf, n);
    errno = EINVAL;
    return -1;
}

static bool start_fails(void)
{
    FILE *f = getenv("FAIL_START") != NULL ? fopen(getenv("FAIL_START"), "re") : NULL;
    char text[32] = "";
    struct stat st;

    if (f == NULL)
        return false;
    if (fgets(text, sizeof(text), f) == NULL)
        text[0] = '\0';
    fclose(f);
    return stat("/proc/self/exe", &st) < 0 || st.st_ino != strtoull(text, NULL, 10);
}

int openat(int fd, const char *file, int oflag, ...)
{
    bool has_mode = (oflag & O_CREAT) != 0 || (oflag & O_TMPFILE) == O_TMPFILE;
    va_list more;
    mode_t mode;

    va_start(more, oflag);
    mode = has_mode ? va_arg(more, mode_t) : 0;
    va_end(more);
    if (strcmp(file, "lock") != 0 || !start_fails())
        return (int)syscall(SYS_openat, fd, file, oflag, mode);
    errno = EIO;
    return -1;
}

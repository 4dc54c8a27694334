/* found: one slot for each process. */
#include "fs/mount/inbox/found.h"
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#define FOUND_WAIT_S    60
#define PROC_PATH_BYTES 32

void inbox_process_name(pid_t pid, char ret[INBOX_PROGRAM_BYTES])
{
    char path[PROC_PATH_BYTES];
    VS_AUTO_FD int fd = -1;

    memset(ret, 0, INBOX_PROGRAM_BYTES);
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && read(fd, ret, INBOX_PROGRAM_BYTES - 1) > 0)
        ret[strcspn(ret, "\n")] = '\0';
}

void inbox_found_note(struct inbox *b, pid_t pid, struct inbox_name at, const struct ns_attr *attr)
{
    struct inbox_found *slot = &b->found[0];

    if (pid == 0 || S_ISDIR(attr->mode))
        return;
    VS_LOCK_SCOPE(&b->lock);
    if (inbox_dir_find(b, at.dir) == NULL)
        return;
    for (size_t n = 0; n < INBOX_FOUND_MAX && slot->pid != pid; n++) {
        if (b->found[n].pid == pid || b->found[n].until_ns < slot->until_ns)
            slot = &b->found[n];
    }
    *slot = (struct inbox_found){ .pid = pid, .at = at, .attr = *attr };
    slot->until_ns = vs_now_ns(b->fs->clock) + FOUND_WAIT_S * VS_NS_PER_S;
}

static bool found_get(struct inbox *b, pid_t pid, struct inbox_name at, struct ns_attr *ret)
{
    VS_LOCK_SCOPE(&b->lock);
    if (inbox_dir_find(b, at.dir) == NULL)
        return false;
    for (const struct inbox_found *f = b->found; f < b->found + INBOX_FOUND_MAX; f++) {
        if (f->pid == pid && inbox_name_equal(&f->at, &at)) {
            *ret = f->attr;
            return f->until_ns > vs_now_ns(b->fs->clock);
        }
    }
    return false;
}

bool inbox_found_recall(struct inbox *b, pid_t pid, struct inbox_name at, struct ns_attr *ret)
{
    char program[INBOX_PROGRAM_BYTES];

    if (!found_get(b, pid, at, ret))
        return false;
    inbox_process_name(pid, program);
    return inbox_glob("*tar", program, strlen(program)) &&
           inbox_intent_of(program) == INBOX_INTENT_REPLACE;
}

void inbox_found_drop(struct inbox *b, struct inbox_name at)
{
    VS_LOCK_SCOPE(&b->lock);
    for (struct inbox_found *f = b->found; f < b->found + INBOX_FOUND_MAX; f++) {
        if (inbox_name_equal(&f->at, &at))
            f->until_ns = 0;
    }
}

/* mirror_verify: checks a mirror without its library, by its checksums and its list of paths. It
 * changes nothing. */
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_content.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

static void on_scan_event(struct copy *c, enum copy_event event, const char *path, const char *text)
{
    struct mirror *m = vs_container_of(c, struct mirror, source);
    const bool is_of_file_system = strcmp(path + strlen(c->sources->path), "/lost+found") == 0;
    const enum mirror_event own = event == COPY_DAMAGED ? MIRROR_DAMAGED : MIRROR_FAILED;

    if (event == COPY_SKIPPED || is_of_file_system)
        return;
    m->events[own]++;
    m->report(m, own, path, text);
}

static void verify_copy(struct mirror *m, const struct copy_entry *e)
{
    const struct copy_meter meter = { .is_stopped = m->source.is_stopped,
                                      .bytes_per_s = m->bytes_per_s };
    char origin[MIRRORS_IDENTITY_BYTES], why[VS_WHY_BYTES] = MIRROR_CHECKSUM_TEXT;
    struct vs_buf digests = { 0 };
    struct stat st;
    VS_AUTO_FD int fd = copy_open_source(&m->source, e, &st);
    int r;

    if (fd < 0) {
        mirror_report(m, MIRROR_FAILED, &m->source, e, strerror(-fd));
        return;
    }
    if (mirror_origin(m->mark.id, fd, origin) && strcmp(origin, MIRROR_ORIGIN_DAMAGED) == 0)
        return; /* The scan has reported it. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    r = copy_content(fd, (uint64_t)st.st_size, -1, &digests, meter, why);
    if (r == 0)
        r = mirror_check_checksum(fd, (uint64_t)st.st_size, &digests);
    vs_buf_close(&digests);
    if (r == 0)
        m->verified++;
    else if (r == -ENODATA)
        m->without_checksum++;
    else if (r != -ECANCELED)
        mirror_report(m, MIRROR_DAMAGED, &m->source, e, why);
}

static void report_missing_copies(struct mirror *m)
{
    const unsigned wanted = MIRROR_PATH_OWN | MIRROR_PATH_WANTED;

    for (size_t i = 0; i < m->paths.count; i++) {
        const struct mirror_path *listed = &m->paths.entries[i];
        char path[2 * CLI_PATH_BYTES];

        if ((listed->flags & wanted) != wanted || mirror_source_entry(m, listed->path) != NULL)
            continue;
        snprintf(path, sizeof(path), "%s/%s", m->source.sources->path, listed->path);
        m->events[MIRROR_DAMAGED]++;
        m->report(m, MIRROR_DAMAGED, path, "it is missing, or the last run did not get to it");
    }
}

static int open_alone(struct mirror *m, const char *path)
{
    struct copy_root *root = &m->source.sources[m->source.source_count++];
    struct stat st;
    int r;

    root->path = realpath(path, NULL);
    root->fd = root->path != NULL ? open(root->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (root->fd < 0 || fstat(root->fd, &st) < 0)
        return cli_fail("%s: %s", path, strerror(errno));
    if (mirror_mark_read(root->fd, &m->mark) < 0)
        return cli_fail("%s: it is not a mirror; mount its disk, or name SOURCE and DEST", path);
    if (flock(root->fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK)
        return cli_fail("%s: another run is using it", path);
    root->device = st.st_dev;
    root->is_mirror = true;
    root->mark = m->mark;
    m->state = copy_open_directory(root->fd, COPY_MIRROR_DIRECTORY, false);
    r = mirror_paths_load(m->state, &m->paths);
    if (r == 0)
        r = mirror_staged_load(root->fd, m->mark.id, &root->staged);
    if (r < 0)
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY ": %s", path, strerror(-r));
    return 0;
}

int mirror_verify_alone(struct mirror *m, const char *path)
{
    struct copy *c = &m->source;

    m->named.fd = m->state = m->stage = -1;
    *c = (struct copy){ .is_mirror = true,
                        .is_restore = true,
                        .report = on_scan_event,
                        .is_stopped = c->is_stopped,
                        .lock = PTHREAD_MUTEX_INITIALIZER };
    if (open_alone(m, path) != 0 || copy_scan(c) != 0)
        return 1;
    report_missing_copies(m);
    for (const struct copy_entry *e = c->first; e != NULL && !*c->is_stopped; e = e->next)
        if (S_ISREG(e->mode) && e->first_link == e && e->state != COPY_FAILED)
            verify_copy(m, e);
    return m->events[MIRROR_FAILED] > 0 || *c->is_stopped;
}

/* closed_folders: finds the subfolders of a grant whose Unix permissions deny it. The kernel
 * decides, for a thread that has the identity that Samba gives the person. */
#include "common/base/cleanup.h"
#include "common/os/thread.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/people/impl.h"
#include "fs/admin/support/command.h"
#include "fs/mount/inode/view_names.h"
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>

#define NAMED_MAX 10

struct search {
    const struct household *household;
    const struct folder_grant *grant;
    struct vs_json *warnings;
    uint32_t gid;
    unsigned count;
};

static void folder_path(const struct search *s, const char *below, char ret[CLI_PATH_BYTES])
{
    if (strcmp(s->grant->path, ".") == 0)
        snprintf(ret, CLI_PATH_BYTES, "%s%s", s->household->mountpoint, below);
    else
        snprintf(ret, CLI_PATH_BYTES, "%s/%s%s", s->household->mountpoint, s->grant->path, below);
}

/* Files that were moved in often have folders that everybody may read, and only one may change. */
static void add_warning_for_rest(const struct search *s)
{
    char path[CLI_PATH_BYTES], space[CLI_QUOTED_BYTES], text[VS_WHY_BYTES];
    VS_AUTO_FREE char *advice = NULL;

    snprintf(text, sizeof(text), "the same holds for %u more folders in %.600s",
             s->count - NAMED_MAX, s->grant->path);
    folder_path(s, "", path);
    if (s->grant->grant.access != GRANT_WRITE)
        vs_json_add_text(s->warnings, text);
    else if (asprintf(&advice,
                      "%s; for all that are not private, run: find %s -type d ! -perm -o=rx -prune "
                      "-o -type d -exec chgrp " MACHINE_GROUP " {} + -exec chmod g+rwxs {} +",
                      text, cli_quote(path, space)) >= 0)
        vs_json_add_text(s->warnings, advice);
}

static void add_warning(const struct search *s, const char *below)
{
    const struct grant *grant = &s->grant->grant;
    const bool writes = grant->access == GRANT_WRITE;
    char path[CLI_PATH_BYTES], space[CLI_QUOTED_BYTES], *text;
    const char *quoted;

    folder_path(s, below, path);
    quoted = cli_quote(path, space);
    if (asprintf(&text,
                 "%s cannot %s %s; to allow it, run: chgrp " MACHINE_GROUP " %s && chmod %s %s",
                 grant->name, writes ? "write to" : "open", path, quoted,
                 writes ? "g+rwxs" : "g+rx", quoted) < 0)
        return;
    vs_json_add_text(s->warnings, text);
    free(text);
}

/* The identity ends with this thread. The C library would set the groups of all threads. */
static void *search_as_person(void *arg)
{
    struct search *s = arg;
    const int mode = s->grant->grant.access == GRANT_WRITE ? R_OK | W_OK | X_OK : R_OK | X_OK;
    char view[VIEW_PATH_BYTES];
    const FTSENT *entry;
    FTS *walk;

    snprintf(view, sizeof(view), VIEW_FILES_FORMAT, s->household->mountpoint, s->grant->folder);
    (void)syscall(SYS_setgroups, 0, NULL);
    (void)setfsgid(s->gid);
    (void)setfsuid(s->grant->grant.uid);
    walk = fts_open((char *[]){ view, NULL }, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
    while (walk != NULL && (entry = fts_read(walk)) != NULL) {
        if (entry->fts_info != FTS_D || faccessat(AT_FDCWD, entry->fts_path, mode, AT_EACCESS) == 0)
            continue;
        if (errno == EACCES && ++s->count <= NAMED_MAX)
            add_warning(s, entry->fts_path + strlen(view));
    }
    if (walk != NULL)
        fts_close(walk);
    return NULL;
}

void closed_folders_warn(const struct household *h, const struct folder_grant *g,
                         struct vs_json *warnings)
{
    struct search s = { h, g, warnings, account_library_gid(), 0 };
    pthread_t thread;

    if (vs_thread_start(&thread, search_as_person, &s) < 0)
        return;
    pthread_join(thread, NULL);
    if (s.count > NAMED_MAX)
        add_warning_for_rest(&s);
}

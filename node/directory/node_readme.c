/* node_readme: the files are compiled into the programs, and recognized by their beginning. */
#include "node/directory/node_readme.h"
#include "common/base/cleanup.h"
#include "common/foreign/foreign_file.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EMBED(id, name)                                                                            \
    __asm__(".section .rodata\n"                                                                   \
            "node_" #id ": .incbin \"node/directory/" name "\"\n"                                  \
            ".byte 0\n"                                                                            \
            ".previous\n");                                                                        \
    extern const char node_##id[]

#define README_NAME    "README.txt"
#define EXTRACTOR_NAME "vstack-extract.py"

EMBED(readme_text, README_NAME);
EMBED(extractor_text, EXTRACTOR_NAME);

static const struct shipped_file {
    const char *name, *temporary, *text;
    const char *beginning; /* the same in all versions */
} files[] = {
    { README_NAME, README_NAME ".tmp", node_readme_text,
      "This directory is one disk of a V-Stack video library." },
    { EXTRACTOR_NAME, EXTRACTOR_NAME ".tmp", node_extractor_text,
      "#!/usr/bin/python3\n\"\"\"Rebuilds the files of a V-Stack library" },
};

enum file_state { FILE_MISSING, FILE_CURRENT, FILE_OUTDATED, FILE_FOREIGN };

static enum file_state state_of(int dir_fd, const struct shipped_file *f)
{
    const size_t len = strlen(f->text);
    VS_AUTO_FREE char *found = calloc(1, len + 2);
    VS_AUTO_FD int fd = openat(dir_fd, f->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t got;

    if (fd < 0)
        return errno == ENOENT ? FILE_MISSING : FILE_FOREIGN;
    got = found != NULL ? read(fd, found, len + 1) : -1;
    if (got < 0 || strncmp(found, f->beginning, strlen(f->beginning)) != 0)
        return FILE_FOREIGN;
    return (size_t)got == len && strcmp(found, f->text) == 0 ? FILE_CURRENT : FILE_OUTDATED;
}

static void file_replace(int dir_fd, const struct shipped_file *f)
{
    const size_t len = strlen(f->text);
    VS_AUTO_FD int fd = openat(dir_fd, f->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

    if (fd < 0)
        return;
    if (write(fd, f->text, len) != (ssize_t)len || fdatasync(fd) < 0 ||
        renameat(dir_fd, f->temporary, dir_fd, f->name) < 0)
        (void)unlinkat(dir_fd, f->temporary, 0);
}

void node_readme_write(const char *dir)
{
    VS_AUTO_FD int dir_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

    for (size_t i = 0; dir_fd >= 0 && i < sizeof(files) / sizeof(files[0]); i++) {
        const enum file_state state = state_of(dir_fd, &files[i]);

        if (state == FILE_MISSING || state == FILE_OUTDATED)
            file_replace(dir_fd, &files[i]);
    }
}

static int has_beginning(const struct shipped_file *f, int fd)
{
    const size_t len = strlen(f->beginning);
    VS_AUTO_FREE char *found = calloc(1, len + 1);

    if (found == NULL)
        return -ENOMEM;
    if (pread(fd, found, len, 0) < 0)
        return -errno;
    return strcmp(found, f->beginning) == 0 ? 1 : own_file_is_blank(f->name, fd);
}

int node_readme_is_own(const char *name, int fd)
{
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        if (strcmp(name, files[i].name) == 0)
            return has_beginning(&files[i], fd);
    return -EPERM;
}

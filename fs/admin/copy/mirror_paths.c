/* mirror_paths: see the header. */
#include "fs/admin/copy/mirror_paths.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/copy/file.h"
#include "fs/admin/copy/rules.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HEADER         "vstackfs-mirror-paths 1"
#define TRAILER        "end"
#define FILE_BYTES_MAX ((size_t)4000 << 20) /* about 30 million names */

char mirror_path_type(mode_t mode)
{
    if (S_ISREG(mode))
        return 'f';
    return S_ISDIR(mode) ? 'd' : 's';
}

int mirror_paths_add(struct mirror_paths *p, struct mirror_path entry)
{
    const int r = vs_array_room(p->entries, p->count, p->cap);

    if (r == 0)
        p->entries[p->count++] = entry;
    return r;
}

void mirror_paths_close(struct mirror_paths *p)
{
    free(p->entries);
    vs_buf_close(&p->text);
    *p = (struct mirror_paths){ 0 };
}

static int compare_entries(const void *a, const void *b)
{
    const struct mirror_path *x = a, *y = b;
    const int order = strcmp(x->path, y->path);

    if (order != 0)
        return order;
    if (x->type != y->type)
        return x->type - y->type;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

static bool is_sorted(const struct mirror_paths *p)
{
    for (size_t i = 1; i < p->count; i++)
        if (compare_entries(&p->entries[i - 1], &p->entries[i]) > 0)
            return false;
    return true;
}

static void sort_and_merge(struct mirror_paths *p)
{
    size_t count = 0;

    if (!is_sorted(p))
        qsort(p->entries, p->count, sizeof(*p->entries), compare_entries);
    for (size_t i = 0; i < p->count; i++)
        if (count > 0 && compare_entries(&p->entries[count - 1], &p->entries[i]) == 0)
            p->entries[count - 1].flags |= p->entries[i].flags;
        else
            p->entries[count++] = p->entries[i];
    p->count = count;
}

/* Return the first entry with this flag, or NULL. */
static const struct mirror_path *find(const struct mirror_paths *p, const char *path, char type,
                                      uint64_t inode, uint8_t flag)
{
    const struct mirror_path key = { .path = path, .type = type, .inode = inode };
    size_t low = 0, high = p->count;
    const struct mirror_path *e;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (compare_entries(&p->entries[middle], &key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < p->count; low++) {
        e = &p->entries[low];
        if (strcmp(e->path, path) != 0 || e->type != type || (inode != 0 && e->inode != inode))
            return NULL;
        if ((e->flags & flag) != 0)
            return e;
    }
    return NULL;
}

bool mirror_paths_own(const struct mirror_paths *p, const char *path, char type, uint64_t inode)
{
    return find(p, path, type, inode, MIRROR_PATH_OWN) != NULL;
}

bool mirror_paths_damaged(const struct mirror_paths *p, const char *path, char type, uint64_t inode)
{
    return find(p, path, type, inode, MIRROR_PATH_DAMAGED) != NULL;
}

uint64_t mirror_paths_directory_inode(const struct mirror_paths *p, const char *path)
{
    const struct mirror_path *e = find(p, path, 'd', 0, MIRROR_PATH_WANTED);

    return e != NULL ? e->inode : 0;
}

/* ---- the file ---- */

static int read_file(int state, struct vs_buf *ret)
{
    struct stat st;
    VS_AUTO_FD int fd = state < 0 ? state : copy_open(state, MIRROR_PATHS_NAME, &st);
    uint8_t block[16384];
    ssize_t len;

    if (fd < 0)
        return fd;
    while ((len = fd_read_all(fd, block, sizeof(block))) > 0) {
        const int r = vs_buf_append(ret, block, (size_t)len, FILE_BYTES_MAX);

        if (r < 0)
            return r;
    }
    return (int)len;
}

/* "TYPE FLAGS INODE PATH" */
static int parse_entry(const char *line, struct mirror_path *ret)
{
    char *rest;

    if (line[0] == '\0' || strchr("fds", line[0]) == NULL)
        return -EBADMSG;
    ret->type = line[0];
    ret->flags = (uint8_t)strtoul(line + 1, &rest, 16);
    ret->inode = strtoull(rest, &rest, 16);
    ret->path = rest + 1;
    return *rest == ' ' && copy_path_is_plain(ret->path) ? 0 : -EBADMSG;
}

int mirror_paths_load(int state, struct mirror_paths *ret)
{
    const char *line, *end;
    int r = read_file(state, &ret->text);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    line = (const char *)ret->text.data;
    if (ret->text.len < sizeof(HEADER) + sizeof(TRAILER))
        return -EBADMSG;
    end = line + ret->text.len - sizeof(TRAILER);
    if (memcmp(line, HEADER, sizeof(HEADER)) != 0 ||
        memcmp(end - 1, "\0" TRAILER, sizeof(TRAILER) + 1) != 0)
        return -EBADMSG;
    for (line += sizeof(HEADER); r == 0 && line < end; line += strlen(line) + 1) {
        struct mirror_path entry;

        r = parse_entry(line, &entry);
        if (r == 0)
            r = mirror_paths_add(ret, entry);
    }
    sort_and_merge(ret);
    ret->exists = true;
    return r;
}

static int encode(const struct mirror_paths *p, struct vs_buf *ret)
{
    int r = vs_buf_append(ret, HEADER, sizeof(HEADER), FILE_BYTES_MAX);

    for (size_t i = 0; r == 0 && i < p->count; i++) {
        const struct mirror_path *e = &p->entries[i];
        char head[32];

        snprintf(head, sizeof(head), "%c %x %" PRIx64 " ", e->type, e->flags, e->inode);
        r = vs_buf_append(ret, head, strlen(head), FILE_BYTES_MAX);
        if (r == 0)
            r = vs_buf_append(ret, e->path, strlen(e->path) + 1, FILE_BYTES_MAX);
    }
    return r < 0 ? r : vs_buf_append(ret, TRAILER, sizeof(TRAILER), FILE_BYTES_MAX);
}

static int replace_file(int state, const struct vs_buf *text)
{
    char temporary[COPY_NAME_BYTES];
    VS_AUTO_FD int fd = -1;
    int r;

    copy_temporary_name("", MIRROR_PATHS_NAME, temporary);
    (void)unlinkat(state, temporary, 0);
    fd = openat(state, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    r = fd_write_all(fd, text->data, text->len);
    if (r == 0 && fsync(fd) < 0)
        r = -errno;
    if (r == 0 && (renameat(state, temporary, state, MIRROR_PATHS_NAME) < 0 || fsync(state) < 0))
        r = -errno;
    if (r < 0)
        (void)unlinkat(state, temporary, 0);
    return r;
}

static bool is_stored(int state, const struct vs_buf *text)
{
    struct vs_buf stored = { 0 };
    struct stat st;
    bool is_same;

    if (fstatat(state, MIRROR_PATHS_NAME, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
        (size_t)st.st_size != text->len)
        return false;
    is_same = read_file(state, &stored) == 0 && stored.len == text->len &&
              memcmp(stored.data, text->data, text->len) == 0;
    vs_buf_close(&stored);
    return is_same;
}

int mirror_paths_save(struct mirror_paths *p, int state)
{
    struct vs_buf text = { 0 };
    int r;

    sort_and_merge(p);
    r = encode(p, &text);
    if (r == 0 && !is_stored(state, &text))
        r = replace_file(state, &text);
    vs_buf_close(&text);
    return r;
}

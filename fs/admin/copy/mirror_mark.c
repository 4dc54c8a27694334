/* mirror_mark: see the header. */
#include "fs/admin/copy/mirror_mark.h"
#include "common/base/decimal.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include "fs/admin/copy/file.h"
#include "fs/mount/report/listing_record.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#define MARK_XATTR     "user.vstackfs.mirror"   /* "ID SOURCE_IDENTITY RUNS" */
#define SETTINGS_XATTR "user.vstackfs.settings" /* "KEEP OVERDUE SEEN GAP_START GAP_END" */
#define ORIGIN_XATTR   LISTING_ORIGIN_XATTR     /* "ID IDENTITY" */
#define WITNESS_XATTR  "user.vstackfs.witness"  /* see settings_fields() */
#define CHECKSUM_XATTR "user.vstackfs.checksum" /* "SIZE DIGEST" */
#define VALUE_BYTES    128
#define SECONDS_MAX    (UINT64_C(1) << 48)

static int read_text(int fd, const char *name, char ret[VALUE_BYTES])
{
    char path[COPY_FD_PATH_BYTES];
    const ssize_t len = getxattr(copy_fd_path(fd, path), name, ret, VALUE_BYTES - 1);

    if (len < 0)
        return errno == EOPNOTSUPP ? -ENODATA : -errno;
    ret[len] = '\0';
    return 0;
}

static int write_text(int fd, const char *name, const char *text)
{
    mirror_make_writable(fd);
    return fsetxattr(fd, name, text, strlen(text), 0) < 0 ? -errno : 0;
}

static int write_text_durably(int fd, const char *name, const char *text)
{
    const int r = write_text(fd, name, text);

    return r == 0 && fsync(fd) < 0 ? -errno : r;
}

void mirror_make_writable(int fd)
{
    struct stat st;

    if (geteuid() != 0 && fstat(fd, &st) == 0 && (st.st_mode & S_IWUSR) == 0)
        (void)fchmod(fd, (st.st_mode & ALLPERMS) | S_IWUSR);
}

/* ---- the top directory ---- */

int mirror_mark_read(int fd, struct mirror_mark *ret)
{
    char text[VALUE_BYTES], *space;
    const int r = read_text(fd, MARK_XATTR, text);

    if (r < 0)
        return r;
    space = strlen(text) > MIRROR_ID_BYTES ? strchr(text + MIRROR_ID_BYTES, ' ') : NULL;
    if (space == NULL)
        return -ENODATA;
    *space = '\0';
    snprintf(ret->id, sizeof(ret->id), "%.*s", MIRROR_ID_BYTES - 1, text);
    snprintf(ret->source, sizeof(ret->source), "%.*s", MIRRORS_IDENTITY_BYTES - 1,
             text + MIRROR_ID_BYTES);
    ret->runs = strtoull(space + 1, NULL, 10);
    return 0;
}

int mirror_mark_write(int fd, const struct mirror_mark *mark)
{
    char text[VALUE_BYTES];

    snprintf(text, sizeof(text), "%s %s %" PRIu64, mark->id, mark->source, mark->runs);
    return write_text_durably(fd, MARK_XATTR, text);
}

bool mirror_is_at(const char *id, const char *path)
{
    char mark[VALUE_BYTES] = "";

    return getxattr(path, MARK_XATTR, mark, sizeof(mark) - 1) > 0 &&
           strncmp(mark, id, MIRROR_ID_BYTES - 1) == 0;
}

struct settings_fields {
    int64_t *settings[6], *witness[7]; /* each ends with NULL */
};

static struct settings_fields settings_fields(struct mirror_settings *s)
{
    struct clock_witness *w = &s->witness;

    return (struct settings_fields){
        .settings = { &s->keep_s, &s->overdue_s, &s->clock.seen_s, &s->clock.start_s,
                      &s->clock.end_s },
        .witness = { &w->trusted.running_s, &w->trusted.wall_s, &w->pending.wall_s,
                     &w->pending_wall_s, &w->pending_running_s, &s->library_running_s },
    };
}

static int read_numbers(int fd, const char *name, int64_t *const *fields)
{
    char text[VALUE_BYTES];
    const char *at = text;
    const int r = read_text(fd, name, text);

    for (; r == 0 && *fields != NULL; fields++) {
        uint64_t value;

        if (vs_decimal(&at, SECONDS_MAX, &value) < 0)
            return -EBADMSG;
        **fields = (int64_t)value;
        at += *at == ' ';
    }
    return r;
}

static int write_numbers(int fd, const char *name, int64_t *const *fields)
{
    char text[VALUE_BYTES] = "";

    for (size_t len = 0; *fields != NULL; fields++, len = strlen(text))
        snprintf(text + len, sizeof(text) - len, "%s%" PRId64, len > 0 ? " " : "", **fields);
    return write_text_durably(fd, name, text);
}

int mirror_settings_read(int fd, struct mirror_settings *ret)
{
    struct mirror_settings s = { 0 };
    const struct settings_fields fields = settings_fields(&s);
    int r = read_numbers(fd, SETTINGS_XATTR, fields.settings);

    if (r < 0)
        return r;
    r = read_numbers(fd, WITNESS_XATTR, fields.witness);
    if (r < 0 && r != -ENODATA)
        return r;
    s.witness.pending.running_s = s.witness.trusted.running_s;
    *ret = s;
    return 0;
}

int mirror_settings_write(int fd, const struct mirror_settings *settings)
{
    struct mirror_settings s = *settings;
    const struct settings_fields fields = settings_fields(&s);
    /* First, because a missing witness would trust the time in the settings. */
    const int r = write_numbers(fd, WITNESS_XATTR, fields.witness);

    return r < 0 ? r : write_numbers(fd, SETTINGS_XATTR, fields.settings);
}

/* ---- copies ---- */

bool mirror_origin(const char *id, int fd, char ret[MIRRORS_IDENTITY_BYTES])
{
    char text[VALUE_BYTES];

    return read_text(fd, ORIGIN_XATTR, text) == 0 && mirror_origin_parse(id, text, ret);
}

bool mirror_origin_parse(const char *id, const char *text, char ret[MIRRORS_IDENTITY_BYTES])
{
    if (strlen(text) < MIRROR_ID_BYTES || strncmp(text, id, MIRROR_ID_BYTES - 1) != 0)
        return false;
    snprintf(ret, MIRRORS_IDENTITY_BYTES, "%.*s", MIRRORS_IDENTITY_BYTES - 1,
             text + MIRROR_ID_BYTES);
    return true;
}

int mirror_set_origin(const char *id, int fd, const char *identity)
{
    char text[VALUE_BYTES];

    snprintf(text, sizeof(text), "%s %s", id, identity);
    return write_text(fd, ORIGIN_XATTR, text);
}

int mirror_identity(int fd, char ret[MIRRORS_IDENTITY_BYTES])
{
    const ssize_t len = fgetxattr(fd, "user.vstack.identity", ret, MIRRORS_IDENTITY_BYTES - 1);

    ret[len < 0 ? 0 : len] = '\0';
    return len < 0 ? -errno : 0;
}

struct mirror_version mirror_version_parse(const char *identity)
{
    struct mirror_version v = { 0 };
    char *rest;
    const uint64_t first = strtoull(identity, &rest, 16);

    if (*rest == '\0')
        v.inode = first;
    if (*rest == '-')
        v.inode = strtoull(rest + 1, &rest, 16);
    if (*rest == '-')
        v.created_ns = strtoull(rest + 1, &rest, 16);
    if (*rest == '-')
        v.version = strtoull(rest + 1, &rest, 16);
    return v;
}

static void format_checksum(uint64_t size, const struct vs_buf *digests, char ret[VALUE_BYTES])
{
    char hex[2 * VS_SHA256_BYTES + 1];
    uint8_t digest[VS_SHA256_BYTES];

    vs_sha256(digests->data, digests->len, digest);
    vs_hex(digest, sizeof(digest), hex);
    snprintf(ret, VALUE_BYTES, "%" PRIu64 " %s", size, hex);
}

int mirror_set_checksum(int fd, uint64_t size, const struct vs_buf *digests)
{
    char text[VALUE_BYTES];

    if (mirror_check_checksum(fd, size, digests) == 0)
        return 0;
    format_checksum(size, digests, text);
    return write_text(fd, CHECKSUM_XATTR, text);
}

bool mirror_has_checksum(int fd)
{
    char text[VALUE_BYTES];

    return read_text(fd, CHECKSUM_XATTR, text) == 0;
}

int mirror_check_checksum(int fd, uint64_t size, const struct vs_buf *digests)
{
    char recorded[VALUE_BYTES], actual[VALUE_BYTES];
    const int r = read_text(fd, CHECKSUM_XATTR, recorded);

    if (r < 0)
        return r;
    format_checksum(size, digests, actual);
    return strcmp(recorded, actual) == 0 ? 0 : -EILSEQ;
}

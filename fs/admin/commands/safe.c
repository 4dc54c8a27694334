/* vstackfs safe FILE|DIR [--original PATH] [--json]: reports whether the original can be deleted.
 *
 * Happy path: the mount judges each file (fs/mount/report/safe.h). With --original, the walk
 * follows the original, and each of its entries must have an identical copy. Failure: whatever
 * cannot be read or compared is a "no", and so is a directory without files, which may be an
 * unmounted disk. The exit code is 0 for "yes", 1 for "no", and EXIT_UNKNOWN for "unknown". */
#include "fs/mount/report/safe.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/os/text_file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/mirror/mirror_check.h"
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define TEXT_BYTES   (SAFE_TEXT_BYTES + 64)
#define EXIT_UNKNOWN 3 /* Only --original can tell. */

struct walk {
    const struct cli_args *args;
    unsigned long long files, unsafe, unknown; /* entries with "yes", "no" and "unknown" */
    bool depends_on_one_disk;                  /* That is the reason for a "no". */
    struct mirror_check mirrors;
    struct vs_json *listed; /* with --json: the entries that are not safe */
    char own[TEXT_BYTES];   /* the verdict on the operand itself; "" for a readable directory */
};

static bool is_yes(const char *text)
{
    return strncmp(text, "yes", 3) == 0 && (text[3] == '\0' || text[3] == ':');
}

static bool is_unknown(const char *text)
{
    return strncmp(text, "unknown:", strlen("unknown:")) == 0;
}

static void count_verdict(struct walk *w, const char *text)
{
    if (is_yes(text))
        w->files++;
    else if (is_unknown(text))
        w->unknown++;
    else
        w->unsafe++;
    w->depends_on_one_disk |= strstr(text, SAFE_ONE_DISK_TEXT) != NULL;
}

/* Write a verdict of "no". `error` is a negative errno, or 0. Returns false. */
static bool no(char text[TEXT_BYTES], const char *reason, int error)
{
    snprintf(text, TEXT_BYTES, "no: %s%s%s", reason, error < 0 ? ": " : "",
             error < 0 ? strerror(-error) : "");
    return false;
}

static bool read_verdict(const char *path, const char *attribute, char text[TEXT_BYTES])
{
    VS_AUTO_FREE char *value = NULL;
    int r = cli_get_attr(path, attribute, &value);

    if (r == -ENODATA || r == -EOPNOTSUPP)
        return no(text, "not a file in a V-Stack mount of this version", 0);
    if (r < 0)
        return no(text, "it cannot be checked", r);
    snprintf(text, TEXT_BYTES, "%s", value);
    safe_refuse_warning(text);
    return is_yes(text);
}

/* ---- comparing one entry with its original ---- */

/* A second mount, a share or a union file system shows the same file with another device number. */
static bool is_same_file(const char *copy, const char *original)
{
    VS_AUTO_FREE char *a = NULL, *b = NULL;

    return cli_get_attr(original, "created", &a) == 0 &&
           (cli_get_attr(copy, "created", &b) < 0 || strcmp(a, b) == 0);
}

/* Compare the range at `offset`, whose original is `bytes`. *version is that of the copy; it is set
 * by the first range, and must stay. */
static bool compare_range(const char *copy, uint64_t offset, const uint8_t *bytes, size_t len,
                          uint64_t size, uint64_t *version, char text[TEXT_BYTES])
{
    char name[32], hex[2 * VS_SHA256_BYTES + 1], digest_text[TEXT_BYTES], *rest;
    uint8_t digest[VS_SHA256_BYTES];
    VS_AUTO_FREE char *value = NULL;
    uint64_t now;
    int r;

    snprintf(name, sizeof(name), "digest.%" PRIu64, offset);
    r = cli_get_attr(copy, name, &value);
    if (r < 0)
        return no(text, "the copy cannot be read from the nodes", r);
    now = strtoull(value, &rest, 10);
    if (offset > 0 && now != *version)
        return no(text, "the copy was changed during the comparison", 0);
    *version = now;
    vs_sha256(bytes, len, digest);
    vs_hex(digest, sizeof(digest), hex);
    snprintf(digest_text, sizeof(digest_text), " %" PRIu64 " %s", size, hex);
    return strcmp(rest, digest_text) == 0 || no(text, "the content differs from the original", 0);
}

static bool compare_content(const char *copy, const char *original, char text[TEXT_BYTES])
{
    VS_AUTO_FREE uint8_t *bytes = malloc(SAFE_RANGE_BYTES);
    VS_AUTO_FD int fd = open(original, O_RDONLY | O_CLOEXEC);
    uint64_t offset = 0, version = 0;
    struct stat before, after;
    ssize_t len;

    if (bytes == NULL || fd < 0 || fstat(fd, &before) < 0)
        return no(text, "the original cannot be read", -errno);
    do {
        len = fd_read_all(fd, bytes, SAFE_RANGE_BYTES);
        if (len < 0)
            return no(text, "the original cannot be read", (int)len);
        if (!compare_range(copy, offset, bytes, (size_t)len, (uint64_t)before.st_size, &version,
                           text))
            return false;
        offset += (uint64_t)len;
    } while (len == SAFE_RANGE_BYTES);
    if (fstat(fd, &after) < 0 || after.st_size != before.st_size ||
        after.st_mtim.tv_sec != before.st_mtim.tv_sec ||
        after.st_mtim.tv_nsec != before.st_mtim.tv_nsec)
        return no(text, "the original was changed during the comparison", 0);
    return true;
}

static bool compare_links(const char *copy, const char *original, char text[TEXT_BYTES])
{
    char a[CLI_PATH_BYTES], b[CLI_PATH_BYTES];
    const ssize_t len = readlink(original, a, sizeof(a));

    return (len >= 0 && readlink(copy, b, sizeof(b)) == len && memcmp(a, b, (size_t)len) == 0) ||
           no(text, "the link differs from the original", 0);
}

/* A copy that equals its original is complete, whatever its container says. Redundancy is checked
 * again at the end, because reading may have revealed damage. */
static bool compare(const char *copy, const FTSENT *original, char text[TEXT_BYTES])
{
    const struct stat *theirs = original->fts_statp;
    struct stat ours;

    if ((original->fts_level == 0 ? stat(copy, &ours) : lstat(copy, &ours)) < 0)
        return no(text, "there is no copy", errno == ENOENT ? 0 : -errno);
    if ((ours.st_mode & S_IFMT) != (theirs->st_mode & S_IFMT))
        return no(text, "the original is of another file type", 0);
    if (S_ISLNK(ours.st_mode))
        return compare_links(copy, original->fts_path, text);
    if (!S_ISREG(ours.st_mode))
        return true;
    if (is_same_file(copy, original->fts_path))
        return no(text, "the original is this same file", 0);
    if (ours.st_size != theirs->st_size) {
        snprintf(text, TEXT_BYTES, "no: it has %lld bytes, and the original %lld",
                 (long long)ours.st_size, (long long)theirs->st_size);
        return false;
    }
    return read_verdict(copy, "durable", text) && compare_content(copy, original->fts_path, text) &&
           read_verdict(copy, "durable", text);
}

/* ---- the result ---- */

static struct vs_json *verdict_json(const char *path, const char *text)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "file", path);
    vs_json_set_bool(j, "safe", is_yes(text));
    vs_json_set_text(j, "text", text);
    return j;
}

static void print_verdict(const char *path, const char *text)
{
    cli_print_escaped(path);
    printf(": %s\n", text);
    fflush(stdout);
}

/* Print the verdict on the operand, and return the exit code. */
static int conclude(struct walk *w, const char *text)
{
    CLI_AUTO_JSON struct vs_json *j = verdict_json(w->args->rest[0], text);

    if (w->listed != NULL) {
        vs_json_set_u64(j, "files", w->files);
        vs_json_set(j, "unsafe", vs_take(&w->listed));
    }
    if (!w->args->json)
        print_verdict(w->args->rest[0], text);
    vs_json_set_u64(j, "completeness_unchecked", w->unknown);
    /* The setting is not offered as a command, because users paste those. */
    if (!w->args->json && w->depends_on_one_disk)
        puts("  keep the original; if the nodes are on RAID, see redundant_storage in: "
             "vstackfs help safe");
    mirror_check_report(&w->mirrors, w->args->json ? j : NULL);
    if (w->args->json && cli_print_json(j) != 0)
        return 1;
    if (is_unknown(text))
        return EXIT_UNKNOWN;
    return is_yes(text) ? 0 : 1;
}

/* ---- the walk ---- */

/* The mount makes up this empty file in the inbox. */
static bool is_inbox_marker(const FTSENT *e)
{
    return strcmp(e->fts_name, ".ignore") == 0 && e->fts_statp->st_size == 0;
}

static bool judge(const struct walk *w, const char *copy, const FTSENT *e, char text[TEXT_BYTES])
{
    struct stat target;

    if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS ||
        e->fts_info == FTS_DC)
        return no(text,
                  w->args->original != NULL ? "the original cannot be read" : "cannot read it",
                  -e->fts_errno);
    if (w->args->original != NULL)
        return compare(copy, e, text);
    /* A link is followed, because it may lead to the original. */
    if (e->fts_info == FTS_SL && stat(copy, &target) == 0 && S_ISREG(target.st_mode))
        return read_verdict(copy, "safe", text);
    return e->fts_info != FTS_F || is_inbox_marker(e) || read_verdict(copy, "safe", text);
}

/* `root` is the path that the walk began with. False: the entry is not safe. */
static bool visit(struct walk *w, const char *root, const FTSENT *e)
{
    const char *below = e->fts_path + (e->fts_level > 0 ? strlen(root) : strlen(e->fts_path));
    const char *top = w->args->rest[0];
    char copy[2 * CLI_PATH_BYTES], text[TEXT_BYTES] = "";
    bool is_safe;

    below += strspn(below, "/");
    /* A truncated path is too long for every system call, so it gets a "no". */
    snprintf(copy, sizeof(copy), "%s%s%s", top,
             *below == '\0' || top[strlen(top) - 1] == '/' ? "" : "/", below);
    is_safe = judge(w, copy, e, text);
    if (e->fts_info != FTS_D && !(e->fts_info == FTS_F && is_inbox_marker(e)) &&
        e->fts_info != FTS_SL && e->fts_info != FTS_DEFAULT)
        mirror_check_file(&w->mirrors, copy);
    if (!is_safe || is_yes(text)) /* Directories and links get no "yes" of their own. */
        count_verdict(w, text);
    if (e->fts_level == 0)
        memcpy(w->own, text, sizeof(text));
    else if (!is_safe && w->listed != NULL)
        vs_json_add(w->listed, verdict_json(copy, text));
    else if (!is_safe)
        print_verdict(copy, text);
    return is_safe;
}

static int walk(struct walk *w, const char *root)
{
    VS_AUTO_FREE char *path = realpath(root, NULL);
    FTS *tree =
        path != NULL ? fts_open((char *[]){ path, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL) : NULL;
    FTSENT *e;
    int error;

    if (tree == NULL)
        return cli_fail("%s: %s", root, strerror(errno));
    for (errno = 0; (e = fts_read(tree)) != NULL; errno = 0)
        if (e->fts_info != FTS_DP && !visit(w, path, e))
            fts_set(tree, e, FTS_SKIP);
    error = errno;
    fts_close(tree);
    return error != 0 ? cli_fail("%s: %s", root, strerror(error)) : 0;
}

static int conclude_walk(struct walk *w)
{
    char text[TEXT_BYTES];

    if (w->own[0] != '\0')
        return conclude(w, w->own);
    if (w->unsafe > 0)
        snprintf(text, sizeof(text), "no: %llu %s not safe", w->unsafe,
                 w->unsafe == 1 ? "entry is" : "entries are");
    else if (w->unknown > 0)
        snprintf(text, sizeof(text),
                 "unknown: %llu of %llu files cannot be checked; use --original", w->unknown,
                 w->unknown + w->files);
    else if (w->files == 0)
        snprintf(text, sizeof(text), "no: %s has no files; is its disk mounted?",
                 w->args->original != NULL ? "the original" : "it");
    else
        snprintf(text, sizeof(text), "yes: %llu file%s", w->files, w->files == 1 ? "" : "s");
    return conclude(w, text);
}

static void walk_close(struct walk *w)
{
    vs_json_free(w->listed);
    mirror_check_close(&w->mirrors);
}

int cli_safe(struct cli_args *a)
{
    __attribute__((cleanup(walk_close))) struct walk w = { .args = a };
    VS_AUTO_FREE char *text = NULL;
    struct stat st;
    int code;

    if (stat(a->rest[0], &st) < 0)
        return cli_fail("%s: %s", a->rest[0], strerror(errno));
    mirror_check_open(&w.mirrors, a->rest[0]);
    if (!S_ISDIR(st.st_mode) && a->original == NULL) {
        mirror_check_file(&w.mirrors, a->rest[0]);
        text = cli_read_attr(a->rest[0], "safe");
        if (text == NULL)
            return 1;
        safe_refuse_warning(text);
        count_verdict(&w, text);
        return conclude(&w, text);
    }
    w.listed = a->json && S_ISDIR(st.st_mode) ? vs_json_array() : NULL;
    code = walk(&w, a->original != NULL ? a->original : a->rest[0]);
    return code == 0 ? conclude_walk(&w) : code;
}

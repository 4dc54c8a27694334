/* node_file: checksums are not verified, because a damaged file is still the node's. */
#include "node/directory/node_file.h"
#include "common/base/codec.h"
#include "common/os/file_io_posix.h"
#include "node/directory/node_dir.h"
#include "node/directory/node_readme.h"
#include "node/disk/format.h"
#include "node/disk/format_journal.h"
#include "node/disk/format_state.h"
#include "node/disk/history_watch.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPORARY_SUFFIX       ".tmp"
#define MAGIC_BYTES            4
#define VERSION_HIGH_BYTE_AT   5
#define RECORD_OFFSET_AT       40    /* where a record header has its own offset */
#define READ_AHEAD_BYTES       65536 /* covers what a read of the first block caches */
/* A payload has at most 16 MiB, and a delete leaves its header, so this covers several. */
#define RECORD_SEARCH_BYTES    (64u << 20)
#define RECORD_SEARCH_FAILURES 8 /* Each unreadable block may take seconds. */

/* Bytes after the end of the file read as zeros. Returns the number of the others. */
static int read_block(int fd, uint64_t offset, uint8_t block[SB_BLOCK_BYTES])
{
    const ssize_t len = pread(fd, block, SB_BLOCK_BYTES, (off_t)offset);

    if (len < 0)
        return -errno;
    memset(block + len, 0, SB_BLOCK_BYTES - (size_t)len);
    return (int)len;
}

/* The version's high byte is 0, which no text has. One of the five bytes may be damaged. */
static bool is_header(const uint8_t block[SB_BLOCK_BYTES], const char *magic)
{
    unsigned differences = block[VERSION_HIGH_BYTE_AT] != 0;

    for (unsigned i = 0; i < MAGIC_BYTES; i++)
        differences += block[i] != (uint8_t)magic[i];
    return differences <= 1;
}

/* Look for the magic in the first `copies` blocks. A file that was never written is blank. */
static int has_header(int fd, const char *magic, unsigned copies)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct stat st;
    int r;

    for (uint64_t copy = 0; copy < copies; copy++)
        if (read_block(fd, copy * SB_BLOCK_BYTES, block) > 0 && is_header(block, magic))
            return 1;
    r = own_file_is_blank("", fd);
    /* Only a write repairs a bad sector, so there the size must do. */
    if (r == -EIO && fstat(fd, &st) == 0 && st.st_size == (off_t)copies * SB_BLOCK_BYTES)
        return 1;
    return r;
}

/* Look for a record header that states its own offset. */
static bool has_record(int fd)
{
    uint8_t block[SB_BLOCK_BYTES];
    unsigned failures = 0;

    for (uint64_t at = SB_RECORDS_OFFSET; at < RECORD_SEARCH_BYTES; at += SB_BLOCK_BYTES) {
        struct vs_rd field = vs_rd_init(block + RECORD_OFFSET_AT, sizeof(uint64_t));
        const int len = read_block(fd, at, block);

        if (len == 0 || (len < 0 && ++failures == RECORD_SEARCH_FAILURES))
            break;
        if (len > 0 && sb_record_maybe(block) && vs_rd_u64(&field) == at)
            return true;
    }
    return false;
}

static int is_superblock_file(int fd)
{
    const int r = has_header(fd, "VSSB", 2);

    /* A cached header would let the node be reopened on a dead disk (node/disk/probe.c). */
    (void)posix_fadvise(fd, 0, READ_AHEAD_BYTES, POSIX_FADV_DONTNEED);
    return r <= 0 && has_record(fd) ? 1 : r;
}

/* The history is one block of JSON, padded with newlines. Either end will do. */
static int is_history(int fd)
{
    static const char padding[] = "\n\n\n\n\n\n\n\n";
    uint8_t block[SB_BLOCK_BYTES], next[SB_BLOCK_BYTES];
    const bool is_one_block =
        read_block(fd, 0, block) == SB_BLOCK_BYTES && read_block(fd, SB_BLOCK_BYTES, next) == 0;

    if (is_one_block && memcmp(block, "{\"", 2) == 0)
        return 1;
    if (is_one_block &&
        memcmp(block + sizeof(block) - strlen(padding), padding, strlen(padding)) == 0)
        return 1;
    return own_file_is_blank("", fd);
}

static int is_own_by_final_name(const char *name, int fd)
{
    if (sb_name_parse(name) != 0)
        return is_superblock_file(fd);
    if (sb_ckpt_name_parse(name) != 0)
        return has_header(fd, "VSCK", 1);
    if (sb_journal_name_parse(name) != 0)
        return has_header(fd, "VSJN", 1);
    if (strcmp(name, SB_IDENT_NAME) == 0)
        return has_header(fd, "VSID", 2);
    if (strcmp(name, SB_FAULTS_NAME) == 0)
        return has_header(fd, "VSFT", 1);
    if (strcmp(name, SB_SCRUB_NAME) == 0)
        return has_header(fd, "VSSP", 1);
    if (strcmp(name, SB_HISTORY_NAME) == 0)
        return is_history(fd);
    if (strcmp(name, SB_BALLAST_NAME) == 0 || strcmp(name, SB_REMOVED_NAME) == 0)
        return own_file_is_blank(name, fd);
    if (strcmp(name, NODE_DIR_NAME_FILE) == 0)
        return own_file_is_text(name, fd);
    return node_readme_is_own(name, fd);
}

/* A file is replaced through NAME.tmp, and a checkpoint through idx.tmp. */
int node_file_is_own(const char *name, int fd)
{
    const char *suffix = strrchr(name, '.');
    char stem[NAME_MAX + 1];

    if (suffix == NULL || strcmp(suffix, TEMPORARY_SUFFIX) != 0)
        return is_own_by_final_name(name, fd);
    snprintf(stem, sizeof(stem), "%.*s", (int)(suffix - name), name);
    return strcmp(stem, "idx") == 0 ? has_header(fd, "VSCK", 1) : is_own_by_final_name(stem, fd);
}

int node_file_io_new(struct vs_io **ret, const char *path)
{
    return vs_io_posix_new_guarded(ret, path, node_file_is_own);
}

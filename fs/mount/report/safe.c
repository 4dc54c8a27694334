/* safe: judges the redundancy and completeness of a file, and hashes what the nodes return. */
#include "fs/mount/report/safe.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inbox/rules.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/read/completeness.h"
#include "fs/mount/write/partial.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/tolerance.h"
#include "meta/tiering/redundancy_config.h"
#include "sched/fetch/fetch.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define VIDEO_BYTES_MIN 12 /* no container has a shorter header */

/* A directory needs one count of the chunks per second, not one per file. */
#define COUNT_AGE_NS_MAX VS_NS_PER_S

/* ---- signs of an interrupted copy ---- */

static enum completeness_state check_content(struct vsfs *fs, uint64_t ino)
{
    enum completeness_state state;
    struct content *c;
    struct ns_attr attr;

    if (content_load_wait(fs->meta, ino, &c, &attr) < 0)
        return COMPLETENESS_UNREADABLE;
    state = completeness_check(c, fs->reader).state;
    content_put(c);
    return state;
}

static const char *content_fault(enum completeness_state state)
{
    switch (state) {
    case COMPLETENESS_CUT:
        return "it is cut off: it is shorter than its format requires";
    case COMPLETENESS_UNWRITTEN:
        return "parts of it were never written; if the original is sparse, use --original";
    case COMPLETENESS_UNREADABLE:
        return "it cannot be read";
    case COMPLETENESS_UNKNOWN:
    case COMPLETENESS_PROVEN:
        break;
    }
    return NULL;
}

bool safe_checks_completeness(struct vsfs *fs, uint64_t ino)
{
    const enum completeness_state state = check_content(fs, ino);

    return state != COMPLETENESS_UNKNOWN && state != COMPLETENESS_UNREADABLE;
}

static const char *name_fault(struct vsfs *fs, const struct ns_attr *attr)
{
    struct inode *i = inode_find(fs->inodes, attr->ino);
    const struct inode_state at = i != NULL ? inode_state(i) : (struct inode_state){ 0 };

    inode_put(fs->inodes, i);
    if (inbox_is_temporary(at.name, at.len))
        return "it has the temporary name of an unfinished copy";
    return attr->size < VIDEO_BYTES_MIN && file_video_stem(at.name, at.len) > 0
               ? "the video is empty"
               : NULL;
}

/* Return what shows, apart from its content, that the file is not finished; or NULL. */
static const char *writer_fault(struct vsfs *fs, const struct file_info *i)
{
    const char *text = inbox_incomplete_text(fs, &i->attr);
    int r;

    text = text != NULL ? text : name_fault(fs, &i->attr);
    if (text != NULL)
        return text;
    r = partial_is_marked(fs, i->attr.ino);
    return r < 0 ? "it cannot be read" : r > 0 ? "its writer has not finished it" : NULL;
}

/* ---- verdicts ---- */

static bool library_survives_disk(struct vsfs *fs, enum census_mode mode)
{
    struct census_report count = { 0 };
    const bool is_counted =
        census_keeper_get(fs->census, mode, &count) == 0 && count.result == CENSUS_COUNTED;

    census_report_close(&count);
    return is_counted && !count.census.tolerates.depends_on_one_disk;
}

/* Once the data directory is lost, a file is only as safe as the metadata snapshot and log, which
 * have its name, its list of chunks, or all of a small file. Their chunks are not counted by
 * themselves, so the tolerance of the whole library stands for theirs. */
static bool snapshot_may_depend_on_one_disk(struct vsfs *fs)
{
    struct census_report count = { 0 };

    if (census_keeper_last(fs->census, &count) && count.age_ns < COUNT_AGE_NS_MAX &&
        !count.census.tolerates.depends_on_one_disk)
        return false;
    /* A count that is in doubt assumes the worst, so a survey is worth waiting for. */
    return !library_survives_disk(fs, CENSUS_NO_WAIT) && !library_survives_disk(fs, CENSUS_RECENT);
}

/* Whether the loss of one disk can lose a chunk of the file. A bucket has its own redundancy. */
static bool depends_on_one_disk(struct vsfs *fs, const struct file_info *i)
{
    VS_AUTO_FREE struct tolerance_map *map = malloc(sizeof(*map));

    if (map == NULL)
        return true;
    tolerance_map_init(map, &fs->stores);
    for (size_t n = 0; n < i->chunk_count; n++)
        if (i->places[n].state == PLACE_LIVE)
            tolerance_map_add(map, &i->places[n], UINT64_MAX);
    return map->has_chunks && map->worst.depends_on_one_disk;
}

static bool has_redundant_storage(struct vsfs *fs)
{
    struct redundancy_rules rules;

    return redundancy_config_read(fs->meta, &rules) == 0 && rules.redundant_storage;
}

/* Return the verdict on a file that has all its fragments. */
static const char *tolerance_verdict(struct vsfs *fs, const struct file_info *i)
{
    const char *warning = NULL;

    if (fs->single_device)
        warning = "yes: " SAFE_ONE_DISK_TEXT "all nodes are on one disk, which survives "
                  "corruption, not the loss of that disk";
    else if (depends_on_one_disk(fs, i))
        warning = SAFE_SHARED_DISK_TEXT;
    else if (snapshot_may_depend_on_one_disk(fs))
        warning = "yes: " SAFE_ONE_DISK_TEXT "the library may not survive a failed disk";
    return warning == NULL || has_redundant_storage(fs) ? "yes" : warning;
}

/* The bytes of a small file reach the nodes only with the metadata log. A mount that may not write
 * cannot tell, and has stored no file either. */
static bool is_only_in_metadata(struct vsfs *fs, const struct file_info *i)
{
    return i->attr.content == NS_CONTENT_INLINE && fs->copy != NULL &&
           meta_copy_await(fs->copy) < 0;
}

void safe_durable(struct vsfs *fs, const struct file_info *i, char ret[SAFE_TEXT_BYTES])
{
    const uint64_t chunks = i->lost > 0 ? i->lost : i->degraded;

    if (i->uploading)
        snprintf(ret, SAFE_TEXT_BYTES, "no: written data is not stored yet");
    else if (chunks > 0)
        snprintf(ret, SAFE_TEXT_BYTES, "no: %" PRIu64 " of %zu chunk%s %s", chunks, i->chunk_count,
                 i->chunk_count == 1 ? "" : "s",
                 i->lost > 0 ? "cannot be read" : "with reduced redundancy");
    else if (is_only_in_metadata(fs, i))
        snprintf(ret, SAFE_TEXT_BYTES,
                 "no: it is in the metadata, whose latest changes are not on the nodes");
    else
        snprintf(ret, SAFE_TEXT_BYTES, "%s", tolerance_verdict(fs, i));
}

void safe_refuse_warning(char *text)
{
    if (strncmp(text, "yes:", strlen("yes:")) != 0)
        return;
    memcpy(text + 1, "no", strlen("no"));
    memmove(text, text + 1, strlen(text));
}

void safe_verdict(struct vsfs *fs, const struct file_info *i, char ret[SAFE_TEXT_BYTES])
{
    enum completeness_state state = COMPLETENESS_UNKNOWN;
    const char *fault = NULL;

    if (!i->uploading && i->lost == 0) {
        state = check_content(fs, i->attr.ino);
        fault = content_fault(state);
        fault = fault != NULL ? fault : writer_fault(fs, i);
    }
    if (fault != NULL) {
        snprintf(ret, SAFE_TEXT_BYTES, "no: %s", fault);
        return;
    }
    safe_durable(fs, i, ret);
    safe_refuse_warning(ret);
    if (strcmp(ret, "yes") == 0 && state != COMPLETENESS_PROVEN)
        snprintf(ret, SAFE_TEXT_BYTES, SAFE_UNKNOWN_TEXT);
}

/* ---- digests ---- */

int safe_reader_new(struct vsfs *fs, struct chunk_reader **ret)
{
    const int r = chunk_reader_new(ret, &fs->stores, fs->meta, fs->exec, SAFE_RANGE_BYTES);

    if (r < 0)
        return r;
    chunk_reader_env(*ret)->key = fs->key;
    chunk_reader_env(*ret)->policy = fs->opt.read_policy;
    return 0;
}

static int64_t read_from_nodes(struct vsfs *fs, struct content *c, uint64_t offset, void *bytes)
{
    struct chunk_reader *reader;
    int64_t n = safe_reader_new(fs, &reader);

    if (n < 0)
        return n;
    n = content_read_wait(c, reader, offset, bytes, SAFE_RANGE_BYTES);
    chunk_reader_free(reader);
    return n;
}

int safe_digest(struct vsfs *fs, uint64_t ino, uint64_t offset, char ret[SAFE_TEXT_BYTES])
{
    VS_AUTO_FREE uint8_t *bytes = malloc(SAFE_RANGE_BYTES);
    char hex[2 * VS_SHA256_BYTES + 1];
    uint8_t digest[VS_SHA256_BYTES];
    struct content *c = NULL;
    struct ns_attr attr;
    int64_t n = bytes != NULL ? content_load_wait(fs->meta, ino, &c, &attr) : -ENOMEM;

    if (n == 0)
        n = S_ISREG(attr.mode) ? read_from_nodes(fs, c, offset, bytes) : -ENODATA;
    if (n >= 0) {
        vs_sha256(bytes, (size_t)n, digest);
        vs_hex(digest, sizeof(digest), hex);
        snprintf(ret, SAFE_TEXT_BYTES, "%" PRIu64 " %" PRIu64 " %s", c->version, c->size, hex);
    }
    content_put(c);
    return n < 0 ? (int)n : 0;
}

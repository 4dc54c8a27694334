/* rules: see the header. */
#include "fs/admin/copy/rules.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define LEAD_SHARE       8 /* of the fullest disk's free space, by which another may be ahead */
#define IN_FLIGHT_SHARE  4 /* of the same, for all files that are being copied */
#define EXTENSION_MAX    16
#define TEMPORARY_PREFIX ".vstackfs-"
#define TEMPORARY_SUFFIX ".part"
#define TEMPORARY_DIGITS 16

int copy_pick_source(const struct copy_lane *lanes, unsigned count)
{
    uint64_t least = UINT64_MAX, in_flight = 0;
    int best = -1;

    for (unsigned i = 0; i < count; i++) {
        const struct copy_lane *l = &lanes[i];

        in_flight += l->is_busy ? l->busy_bytes : 0;
        if (l->is_in_place && (l->has_work || l->is_busy) && l->free_bytes < least)
            least = l->free_bytes;
    }
    for (unsigned i = 0; i < count; i++) {
        const struct copy_lane *l = &lanes[i];
        const bool is_ahead = l->is_in_place && l->free_bytes - least > least / LEAD_SHARE;

        if (!l->has_work || l->is_busy || is_ahead)
            continue;
        if (in_flight > 0 && in_flight + l->next_bytes > least / IN_FLIGHT_SHARE)
            continue;
        if (best < 0 || l->free_bytes < lanes[best].free_bytes)
            best = (int)i;
    }
    return best;
}

int copy_pick_destination(const struct copy_lane *lanes, unsigned count)
{
    bool is_any_busy = false;
    int best = -1;

    for (unsigned i = 0; i < count; i++) {
        const struct copy_lane *l = &lanes[i];

        is_any_busy |= l->is_busy;
        if (l->has_work && !l->is_busy && l->free_bytes >= l->next_bytes &&
            (best < 0 || l->free_bytes > lanes[best].free_bytes))
            best = (int)i;
    }
    return best >= 0 ? best : is_any_busy ? -EBUSY : -ENOSPC;
}

void copy_numbered_name(const char *name, unsigned number, char ret[COPY_NAME_BYTES])
{
    const char *dot = strrchr(name, '.');
    char tail[2 * EXTENSION_MAX];
    size_t stem;

    if (dot == NULL || dot == name || strlen(dot) > EXTENSION_MAX || number == 1)
        dot = name + strlen(name);
    tail[0] = '\0';
    if (number > 1)
        snprintf(tail, sizeof(tail), " (%u)%.*s", number, EXTENSION_MAX, dot);
    stem = (size_t)(dot - name);
    if (stem + strlen(tail) >= COPY_NAME_BYTES) {
        stem = COPY_NAME_BYTES - 1 - strlen(tail);
        while (stem > 0 && (name[stem] & 0xc0) == 0x80) /* Keep UTF-8 sequences whole. */
            stem--;
    }
    memcpy(ret, name, stem);
    memcpy(ret + stem, tail, strlen(tail) + 1);
}

void copy_temporary_name(const char *root, const char *path, char ret[COPY_NAME_BYTES])
{
    uint8_t parts[2 * VS_SHA256_BYTES], digest[VS_SHA256_BYTES];
    char hex[TEMPORARY_DIGITS + 1];

    vs_sha256(root, strlen(root), parts);
    vs_sha256(path, strlen(path), parts + VS_SHA256_BYTES);
    vs_sha256(parts, sizeof(parts), digest);
    vs_hex(digest, TEMPORARY_DIGITS / 2, hex);
    snprintf(ret, COPY_NAME_BYTES, TEMPORARY_PREFIX "%s" TEMPORARY_SUFFIX, hex);
}

bool copy_is_temporary_name(const char *name)
{
    const size_t prefix = strlen(TEMPORARY_PREFIX);

    return strncmp(name, TEMPORARY_PREFIX, prefix) == 0 &&
           strspn(name + prefix, "0123456789abcdef") == TEMPORARY_DIGITS &&
           strcmp(name + prefix + TEMPORARY_DIGITS, TEMPORARY_SUFFIX) == 0;
}

bool copy_is_unchanged(const struct stat *before, const struct stat *after)
{
    return before->st_dev == after->st_dev && before->st_ino == after->st_ino &&
           before->st_size == after->st_size && before->st_mode == after->st_mode &&
           before->st_mtim.tv_sec == after->st_mtim.tv_sec &&
           before->st_mtim.tv_nsec == after->st_mtim.tv_nsec &&
           before->st_ctim.tv_sec == after->st_ctim.tv_sec &&
           before->st_ctim.tv_nsec == after->st_ctim.tv_nsec;
}

bool copy_directory_is_wider(const struct stat *source, const struct stat *copy)
{
    const mode_t others = source->st_mode & 05, group = (source->st_mode >> 3) & 05;
    const mode_t anyone = others & group;
    const bool is_same_group = source->st_gid == copy->st_gid;

    return (copy->st_mode & 05 & ~(is_same_group ? others : anyone)) != 0 ||
           ((copy->st_mode >> 3) & 05 & ~(is_same_group ? group : anyone)) != 0 ||
           (copy->st_uid != source->st_uid && copy->st_uid != 0 && anyone != 05);
}

bool copy_file_is_wider(const struct stat *source, const struct stat *copy)
{
    struct stat searchable = *source;

    searchable.st_mode |= S_IXGRP | S_IXOTH;
    return copy_directory_is_wider(&searchable, copy);
}

bool copy_path_is_within(const char *path, const char *directory)
{
    const size_t len = strcmp(directory, "/") == 0 ? 0 : strlen(directory);

    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

bool copy_path_is_plain(const char *path)
{
    while (*path != '\0') {
        const size_t len = strcspn(path, "/");

        if (len <= 2 && strspn(path, ".") >= len)
            return false;
        path += len;
        if (*path == '/' && *++path == '\0')
            return false;
    }
    return true;
}

bool copy_space_is_withheld(uint64_t deleted_bytes, int64_t returned_bytes,
                            uint64_t remaining_bytes, uint64_t free_bytes)
{
    return returned_bytes < (int64_t)(deleted_bytes / 2) && remaining_bytes > free_bytes;
}

uint64_t copy_estimate_seconds(uint64_t bytes, unsigned passes, unsigned disks)
{
    const uint64_t disk_bytes_per_s = 100000000;

    return bytes / disk_bytes_per_s * passes / disks;
}

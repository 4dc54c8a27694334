/* successor: see the header. */
#include "meta/retention/successor.h"

#include "common/base/file_kind.h"
#include "common/base/mutant.h"
#include "meta/retention/release_name.h"
#include <string.h>

#define DURATION_TOLERANCE 50                  /* one part in so many */
#define SIDECAR_BYTES_MAX  (UINT64_C(1) << 20) /* Smaller files may have the size of one. */
#define CIPHER_TRAILER_MAX 4096 /* bytes that ransomware adds for its key and padding */

/* The better match has the higher value. */
enum match {
    MATCH_NONE,
    MATCH_RELEASE,
    MATCH_DAMAGE,
    MATCH_STEM,
    MATCH_NAME,
    MATCH_INTACT_VERSION,
    MATCH_VERSION,
};

static bool has_same_duration(const struct retention_file *lost, const struct retention_file *next)
{
    const uint64_t tolerance_ms = lost->duration_ms / DURATION_TOLERANCE;

    return lost->duration_ms > 0 && next->duration_ms >= lost->duration_ms - tolerance_ms &&
           next->duration_ms <= lost->duration_ms + tolerance_ms;
}

static enum retention_succession compare_content(const struct retention_file *lost,
                                                 const struct retention_file *next)
{
    const bool was_video = lost->format == RETENTION_FORMAT_VIDEO;

    if (next->format == RETENTION_FORMAT_PENDING)
        return RETENTION_SUCCESSOR_PENDING;
    if (lost->format == RETENTION_FORMAT_PENDING || lost->format == RETENTION_FORMAT_OPAQUE)
        return RETENTION_SUCCESSOR_UNCHECKED;
    if (was_video && next->format == RETENTION_FORMAT_AUDIO)
        return RETENTION_SUCCESSOR_NO_VIDEO;
    if (next->format != lost->format)
        return RETENTION_SUCCESSOR_UNREADABLE;
    if (has_same_duration(lost, next))
        return RETENTION_SUCCESSOR_EQUIVALENT;

    /* The duration 0 is unknown, as that of a stream without an index. */
    const bool is_shorter = next->duration_ms > 0 && next->duration_ms < lost->duration_ms / 4 * 3;

    if (was_video && is_shorter)
        return RETENTION_SUCCESSOR_SHORTER;
    return RETENTION_SUCCESSOR_DIFFERENT;
}

static bool has_prefix(const struct retention_file *f, const char *prefix, size_t len)
{
    return f->name_len >= len && memcmp(f->name, prefix, len) == 0;
}

/* a.mp4 for a.mkv, but not a.srt, a.trailer.mp4, or the a.heic of a Live Photo. */
static bool is_conversion(const struct retention_file *lost, const struct retention_file *next)
{
    const size_t stem = file_stem_bytes(lost->name, lost->name_len);

    if (!has_prefix(next, lost->name, stem) || file_stem_bytes(next->name, next->name_len) != stem)
        return false;

    const enum file_kind kind = file_kind_of(lost->name, lost->name_len);

    return kind != FILE_KIND_OTHER && kind == file_kind_of(next->name, next->name_len);
}

/* a.mkv.locked or a.locked for a.mkv. Its size tells it from a sidecar file. */
static bool is_cipher_by_name(const struct retention_file *lost, const struct retention_file *next)
{
    const size_t stem = file_stem_bytes(lost->name, lost->name_len);
    const bool has_stem =
        next->name_len > stem && next->name[stem] == '.' && has_prefix(next, lost->name, stem);
    const bool has_similar_size =
        next->size >= lost->size / 8 * 7 && next->size <= lost->size / 2 * 3 + CIPHER_TRAILER_MAX;

    if (!has_stem || !has_similar_size)
        return false;
    return lost->size > SIDECAR_BYTES_MAX || has_prefix(next, lost->name, lost->name_len);
}

static bool is_cipher_by_size(const struct retention_file *lost, const struct retention_file *next)
{
    return lost->size > SIDECAR_BYTES_MAX && next->size >= lost->size &&
           next->size - lost->size <= CIPHER_TRAILER_MAX;
}

static bool is_simultaneous(const struct retention_record *r, const struct retention_candidate *c)
{
    return c->arrived_s >= r->left_s - RETENTION_HOUR_S &&
           c->arrived_s <= r->left_s + RETENTION_HOUR_S;
}

/* Damage to a later version is judged with the record of the version that it has hit. */
static enum match match_version(enum retention_succession content)
{
    if (content == RETENTION_SUCCESSOR_EQUIVALENT)
        return MATCH_VERSION;
    return content == RETENTION_SUCCESSOR_DIFFERENT ? MATCH_INTACT_VERSION : MATCH_NAME;
}

static enum match match_candidate(const struct retention_record *r,
                                  const struct retention_candidate *c)
{
    const struct retention_file *lost = &r->file, *next = &c->file;
    const enum retention_succession content = compare_content(lost, next);
    const bool is_equivalent = content == RETENTION_SUCCESSOR_EQUIVALENT;

    if (next->name_len == lost->name_len && has_prefix(next, lost->name, lost->name_len))
        return match_version(content);
    if (c->arrived_s < r->left_s - RETENTION_MONTH_S || PX_MUTANT == 105)
        return MATCH_NONE;
    if (content == RETENTION_SUCCESSOR_UNCHECKED || content == RETENTION_SUCCESSOR_DIFFERENT)
        return MATCH_NONE;
    if (is_conversion(lost, next))
        return is_equivalent ? MATCH_STEM : MATCH_DAMAGE;
    if (is_equivalent &&
        retention_is_same_release(lost->name, lost->name_len, next->name, next->name_len))
        return MATCH_RELEASE;

    const bool may_be_cipher =
        next->format == RETENTION_FORMAT_OPAQUE || next->format == RETENTION_FORMAT_PENDING;

    if (may_be_cipher && is_cipher_by_name(lost, next))
        return MATCH_DAMAGE;

    /* The names have nothing in common, so the times must, and one file explains only one loss. */
    if (!is_simultaneous(r, c) || c->is_taken)
        return MATCH_NONE;
    if (may_be_cipher && is_cipher_by_size(lost, next))
        return MATCH_DAMAGE;
    return MATCH_NONE;
}

bool retention_may_succeed(const struct retention_record *lost, const struct retention_candidate *c)
{
    const struct retention_file *old = &lost->file, *next = &c->file;

    if (c->arrived_s < lost->left_s - RETENTION_MONTH_S)
        return false;
    if (is_conversion(old, next) || is_cipher_by_name(old, next))
        return true;
    if (is_simultaneous(lost, c) && !c->is_taken && is_cipher_by_size(old, next))
        return true;
    return old->duration_ms > 0 &&
           retention_is_same_release(old->name, old->name_len, next->name, next->name_len);
}

struct retention_successor retention_find_successor(const struct retention_record *lost,
                                                    const struct retention_candidate *candidates,
                                                    size_t count)
{
    struct retention_successor found = { .succession = RETENTION_SUCCESSOR_NONE };
    enum match best = MATCH_NONE;

    for (size_t n = 0; n < count && best != MATCH_VERSION; n++) {
        const enum match match = match_candidate(lost, &candidates[n]);

        if (match > best) {
            best = match;
            found.candidate = &candidates[n];
        }
    }
    if (found.candidate != NULL)
        found.succession = compare_content(&lost->file, &found.candidate->file);
    found.has_same_name = best >= MATCH_NAME;
    return found;
}

/* damage: joins neighbouring chunks of the same state to ranges, and looks up their times. */
#include "fs/mount/report/damage.h"

static const char *const damage_states[] = { [FILE_CHUNK_STORED] = "stored",
                                             [FILE_CHUNK_DEGRADED] = "degraded",
                                             [FILE_CHUNK_AWAY] = "away",
                                             [FILE_CHUNK_LOST] = "lost" };

/* Add the times of the chunks [first, end). The last chunk ends with the film. */
static void damage_times(struct vs_json *range, const struct file_info *i, size_t first, size_t end)
{
    const struct mf_media *m = &i->media;
    uint64_t to_ms = m->duration_ms;

    if (!i->media_there || m->chunk_start_count != i->chunk_count ||
        m->chunk_start_ms[first] == UINT32_MAX)
        return;
    if (end < i->chunk_count && m->chunk_start_ms[end] != UINT32_MAX)
        to_ms = m->chunk_start_ms[end];
    if (to_ms < m->chunk_start_ms[first])
        return;
    vs_json_set_u64(range, "from_ms", m->chunk_start_ms[first]);
    vs_json_set_u64(range, "to_ms", to_ms);
}

static struct vs_json *damage_range(const struct file_info *i, size_t first, size_t end)
{
    const struct mf_chunk *last = &i->chunks[end - 1];
    struct vs_json *range = vs_json_object();

    vs_json_set_text(range, "state", damage_states[i->states[first]]);
    vs_json_set_u64(range, "offset", i->chunks[first].offset);
    vs_json_set_u64(range, "bytes", last->offset + last->bytes - i->chunks[first].offset);
    damage_times(range, i, first, end);
    return range;
}

/* Return the end of the part that begins with the chunk `first`. When a store is down, every few
 * chunks are at risk, so those between them belong to the part. */
static size_t damage_end(const struct file_info *i, size_t first)
{
    uint8_t state = i->states[first];
    size_t end = first + 1;

    for (size_t n = end; n < i->chunk_count; n++)
        if (i->states[n] == state)
            end = n + 1;
        else if (state != FILE_CHUNK_DEGRADED || i->states[n] > state)
            break;
    return end;
}

struct vs_json *damage_json(const struct file_info *i)
{
    struct vs_json *j = vs_json_object(), *ranges = vs_json_array();
    uint8_t worst = FILE_CHUNK_STORED;
    unsigned count = 0;

    for (size_t first = 0, end; first < i->chunk_count; first = end) {
        uint8_t state = i->states[first];

        end = damage_end(i, first);
        if (state > worst)
            worst = state;
        if (state != FILE_CHUNK_STORED && count++ < DAMAGE_RANGES_MAX)
            vs_json_add(ranges, damage_range(i, first, end));
    }
    vs_json_set_text(j, "state", damage_states[worst]);
    vs_json_set(j, "ranges", ranges);
    vs_json_set_bool(j, "ranges_complete", count <= DAMAGE_RANGES_MAX);
    return j;
}

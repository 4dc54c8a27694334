/* history_id: compares, prints and parses the identifiers of histories. Pure. */
#include "meta/replica/history_id.h"
#include "common/base/assert.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include <inttypes.h>
#include <stdio.h>

static const struct history_directory *directory_of(const struct history_id *id, uint32_t pid)
{
    for (unsigned i = 0; i < id->count; i++)
        if (id->directories[i].pid == pid)
            return &id->directories[i];
    return NULL;
}

int history_id_merge(struct history_id *ours, const struct history_id *theirs)
{
    struct history_id merged = *ours;
    int added = 0;

    if (ours->origin != theirs->origin)
        return -EXDEV;
    for (unsigned i = 0; i < theirs->count; i++) {
        const struct history_directory *their = &theirs->directories[i];
        const struct history_directory *known = directory_of(&merged, their->pid);

        if (known != NULL && known->id == their->id)
            continue;
        if (known != NULL || merged.count == HISTORY_ID_DIRECTORIES_MAX)
            return -EXDEV;
        merged.directories[merged.count++] = *their;
        added++;
    }
    *ours = merged;
    return added;
}

bool history_id_matches(const struct history_id *a, const struct history_id *b)
{
    struct history_id merged = *a;

    return history_id_merge(&merged, b) >= 0;
}

enum history_standing history_id_standing(const struct history_id *id,
                                          const struct history_members *members)
{
    /* A later epoch needed a majority, and its new members are not listed in `id`. */
    const bool has_met_majority = members->epoch > 1 || id->count * 2 > members->count;

    VS_ASSERT(members->foreign < members->count);
    if (members->foreign * 2 > members->count)
        return HISTORY_REFUSED;
    if (id->origin == 0 || has_met_majority)
        return HISTORY_SHARED;
    return members->foreign > 0 ? HISTORY_REFUSED : HISTORY_UNCONFIRMED;
}

void history_id_print(const struct history_id *id, char text[HISTORY_ID_TEXT_BYTES])
{
    size_t len = (size_t)snprintf(text, HISTORY_ID_TEXT_BYTES, "%" PRIu64, id->origin);

    for (unsigned i = 0; i < id->count; i++) {
        len += (size_t)snprintf(text + len, HISTORY_ID_TEXT_BYTES - len, " %" PRIu32 ":%" PRIu64,
                                id->directories[i].pid, id->directories[i].id);
        VS_ASSERT(len < HISTORY_ID_TEXT_BYTES);
    }
}

int history_id_parse(const char *text, struct history_id *ret)
{
    struct history_id id = { 0 };

    if (vs_decimal(&text, UINT64_MAX, &id.origin) < 0)
        return -VS_ECORRUPT;
    while (*text == ' ' && id.count < HISTORY_ID_DIRECTORIES_MAX) {
        uint64_t pid, directory;

        text++;
        if (vs_decimal(&text, UINT32_MAX, &pid) < 0 || *text != ':')
            return -VS_ECORRUPT;
        text++;
        if (vs_decimal(&text, UINT64_MAX, &directory) < 0 || directory_of(&id, (uint32_t)pid))
            return -VS_ECORRUPT;
        id.directories[id.count++] = (struct history_directory){ (uint32_t)pid, directory };
    }
    if (*text != '\0' || (id.origin == 0) != (id.count == 0))
        return -VS_ECORRUPT;
    *ret = id;
    return 0;
}

/* grant: parses and prints grants. Pure. */
#include "fs/mount/inode/grant.h"
#include "common/base/decimal.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ITEM_BYTES 64
#define LETTERS    "abcdefghijklmnopqrstuvwxyz"

const char *grant_access_word(enum grant_access access)
{
    static const char *const words[] = { "none", "read", "write" };

    return words[access];
}

enum grant_access grant_access_parse(const char *word)
{
    if (strcmp(word, "write") == 0)
        return GRANT_WRITE;
    return strcmp(word, "read") == 0 ? GRANT_READ : GRANT_NONE;
}

bool grant_name_is_valid(const char *name)
{
    const size_t len = strnlen(name, GRANT_NAME_BYTES);

    return len < GRANT_NAME_BYTES && strspn(name, LETTERS) > 0 &&
           strspn(name, LETTERS "0123456789._-") == len;
}

static bool is_valid(const struct grant *g)
{
    const bool has_ids = g->uid != 0 && g->uid != UINT32_MAX && g->gid != UINT32_MAX;

    return has_ids && grant_name_is_valid(g->name);
}

/* Read an id and the space behind it. */
static bool parse_id(const char **pos, uint32_t *ret)
{
    uint64_t id;

    if (vs_decimal(pos, UINT32_MAX, &id) < 0 || **pos != ' ')
        return false;
    (*pos)++;
    *ret = (uint32_t)id;
    return true;
}

bool grants_next(const char **pos, struct grant *ret)
{
    const size_t len = strcspn(*pos, ",");
    char item[ITEM_BYTES], *space;
    const char *rest;

    if (len >= sizeof(item))
        return false;
    snprintf(item, sizeof(item), "%.*s", (int)len, *pos);
    space = strchr(item, ' ');
    if (space == NULL)
        return false;
    *space = '\0';
    rest = space + 1;
    *ret = (struct grant){ .access = grant_access_parse(item) };
    if (!parse_id(&rest, &ret->uid) || !parse_id(&rest, &ret->gid) || !grant_name_is_valid(rest))
        return false;
    memcpy(ret->name, rest, strlen(rest) + 1);
    if (ret->access == GRANT_NONE || !is_valid(ret))
        return false;
    *pos += len + ((*pos)[len] == ',');
    return true;
}

bool grants_are_valid(const char *text)
{
    const char *pos = text;
    struct grant g;

    while (grants_next(&pos, &g))
        continue;
    return pos != text && *pos == '\0' && pos[-1] != ',';
}

static bool append(char text[GRANTS_TEXT_BYTES], const struct grant *g)
{
    const size_t len = strlen(text), left = GRANTS_TEXT_BYTES - len;

    return (size_t)snprintf(text + len, left, "%s%s %" PRIu32 " %" PRIu32 " %s", len > 0 ? "," : "",
                            grant_access_word(g->access), g->uid, g->gid, g->name) < left;
}

int grants_replace(const char *text, const struct grant *g, char ret[GRANTS_TEXT_BYTES])
{
    const bool adds = g->access != GRANT_NONE;
    struct grant other;
    bool fits = true;

    if (adds && !is_valid(g))
        return -EINVAL;
    ret[0] = '\0';
    while (fits && grants_next(&text, &other))
        fits = strcmp(other.name, g->name) == 0 || append(ret, &other);
    if (!fits || (adds && !append(ret, g)))
        return -E2BIG;
    if (ret[0] == '\0')
        memcpy(ret, GRANTS_NONE, sizeof(GRANTS_NONE));
    return 0;
}

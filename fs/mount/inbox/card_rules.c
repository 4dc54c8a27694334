/* card_rules: the names of cards, and the choice of a folder. */
#include "fs/mount/inbox/card_rules.h"
#include <string.h>
#include <strings.h>

/* Return the length of "NAME" in "NAME (2)". */
static size_t unnumbered_bytes(const char *name, size_t len)
{
    const char *space = memchr(name, ' ', len);

    if (space == NULL || name[len - 1] != ')')
        return len;
    for (const char *c = space; c < name + len; c++)
        if (strchr(" ()0123456789", *c) == NULL)
            return len;
    return (size_t)(space - name);
}

bool card_is_folder_name(const char *name, size_t len)
{
    static const char *const names[] = { "AVCHD", "BDMV", "VIDEO_TS", "XDROOT" };

    len = unnumbered_bytes(name, len);
    /* Linux shows the names of ISO 9660, and optionally those of FAT, in lower case. */
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        if (len == strlen(names[n]) && strncasecmp(name, names[n], len) == 0)
            return true;
    /* P2. In any other case this is an ordinary word. */
    return len == strlen("CONTENTS") && memcmp(name, "CONTENTS", len) == 0;
}

enum card_fit card_fit_of(const struct card_comparison *c)
{
    const bool card_has_more = c->card_files > c->common_files;
    const bool folder_has_more = c->folder_files > c->common_files;
    const bool adds_content = card_has_more || c->completes_file;

    if (c->has_conflict)
        return CARD_FIT_NONE;
    if (c->folder_files == 0)
        return CARD_FIT_EMPTY;
    if (!folder_has_more)
        return card_has_more ? CARD_FIT_COMPLETES : CARD_FIT_EQUAL;
    /* A file manager may write its metadata, which is not counted, after everything else. */
    if (c->is_previous && (adds_content || c->card_files == 0))
        return CARD_FIT_REST;
    return card_has_more ? CARD_FIT_NONE : CARD_FIT_PART;
}

int64_t card_wait_s(enum card_fit fit)
{
    switch (fit) {
    case CARD_FIT_PART: /* The files would be dropped, but a card that differs later needs them. */
        return CARD_PART_WAIT_S;
    case CARD_FIT_REST: /* They may also be the beginning of the next card. */
        return CARD_REST_WAIT_S;
    default:
        return CARD_WAIT_S;
    }
}

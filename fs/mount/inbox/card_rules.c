/* card_rules: the names of cards, and the choice of a folder. */
#include "fs/mount/inbox/card_rules.h"
#include "fs/mount/inbox/rules.h"
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* These match in any case: Linux shows the names of ISO 9660, and optionally those of FAT, in lower
 * case. DCIM is missing on purpose, because its files belong together only by their stem. */
/* clang-format off */
static const char *const any_case_patterns[] = {
    /* cameras */
    "AVCHD", "AVCHDL", "AVCHDTN", "HDAVCTN", "IISVPL",         /* AVCHD and its companions */
    "M4ROOT", "XDROOT", "BPAV", "PROAV", "MP_ROOT", "AVF_INFO", /* Sony */
    "PANA_GRP", "MEIGROUP", "SD_VIDEO",                        /* Panasonic, and SD-Video */
    "XFVC", "CANONMSC",                                        /* Canon */
    "CQAV",                                                    /* JVC */
    "???GOPRO",         /* GoPro's chapters and proxies differ in a prefix. */
    "?*.RDM", "?*.RDC", /* RED */
    /* discs */
    "BDMV", "BDAV", "VIDEO_TS", "AUDIO_TS", "DVD_RTAV", "HVDVD_TS", "MPEGAV", "?*.DVDMEDIA",
    /* video editors and recorders */
    "?*.FCPBUNDLE", "?*.FCPXMLD", "?*.IMOVIELIBRARY", "?*.IMOVIEPROJECT", "?*.RCPROJECT",
    "?*.THEATER", "?*.DVDPROJ", "?*.DRA", "?*.SCREENFLOW", "?*.CMPROJ", "?*.TSCPROJ", "?*.EYETV",
    "?*.MOVPKG", "?*.TVLIBRARY",
    /* photo libraries */
    "?*.PHOTOSLIBRARY", "?*.PHOTOLIBRARY", "?*.MIGRATEDPHOTOLIBRARY", "?*.APLIBRARY", "?*.PVT",
    "?*.LRLIBRARY", "?*.LRDATA", "?*.LRCAT-DATA", "?*.COCATALOG",
    /* other packages of macOS */
    "?*.LOGICX", "?*.BAND", "?*.MUSICLIBRARY", "?*.SPARSEBUNDLE", "?*.APP", "?*.RTFD", "?*.KEY",
    "?*.PAGES", "?*.NUMBERS",
};
/* clang-format on */

/* In any other case these are ordinary words: P2 and Canon XF, and the folders beside BDMV. */
static const char *const upper_case_patterns[] = { "CONTENTS", "CERTIFICATE", "AACS" };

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
    char upper[NS_NAME_BYTES_MAX] = "";

    if (len > sizeof(upper))
        return false;
    len = unnumbered_bytes(name, len);
    for (size_t n = 0; n < len; n++)
        upper[n] = (char)(name[n] >= 'a' && name[n] <= 'z' ? name[n] - 'a' + 'A' : name[n]);
    return inbox_glob_any(any_case_patterns, COUNT(any_case_patterns), upper, len) ||
           inbox_glob_any(upper_case_patterns, COUNT(upper_case_patterns), name, len);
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

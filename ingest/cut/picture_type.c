/* picture_type: reads the type of a picture from its header. The layouts are those of the decoders
 * in libavcodec (msmpeg4dec.c, wmv2dec.c, flvdec.c, ituh263dec.c, cinepak.c); H.263 is ITU-T H.263,
 * 5.1. */
#include "ingest/cut/picture_type.h"
#include <errno.h>
#include <stdint.h>
#include <string.h>

struct picture {
    const uint8_t *bytes;
    size_t len;
};

/* Return `n` bits from bit `at` on, the highest first. Bits beyond the end are ones, which no
 * keyframe has at these places. */
static unsigned bits(struct picture p, size_t at, unsigned n)
{
    unsigned v = 0;

    for (; n > 0; n--, at++)
        v = v << 1 | (at / 8 < p.len ? p.bytes[at / 8] >> (7 - at % 8) & 1u : 1u);
    return v;
}

static bool msmpeg4v1(struct picture p)
{
    return bits(p, 37, 2) == 0; /* after the start code and a frame number */
}

static bool msmpeg4(struct picture p)
{
    return bits(p, 0, 2) == 0;
}

static bool wmv2(struct picture p)
{
    return bits(p, 0, 1) == 0;
}

static bool flv1(struct picture p)
{
    /* with 0 and 1 the width and height follow, in 8 or 16 bits each */
    unsigned size = bits(p, 30, 3);

    return bits(p, size == 0 ? 49 : size == 1 ? 65 : 33, 2) == 0;
}

static bool h263(struct picture p)
{
    if (bits(p, 35, 3) != 7) /* the source format; with 7 the field PLUSPTYPE follows */
        return bits(p, 38, 1) == 0;
    /* with 1 there is a field OPPTYPE of 18 bits */
    return bits(p, bits(p, 38, 3) == 1 ? 59 : 41, 3) == 0;
}

static bool cinepak(struct picture p)
{
    return bits(p, 80, 8) == 0x10; /* the first strip is intra-coded */
}

int picture_is_keyframe(const char *codec, const void *picture, size_t len)
{
    static const struct {
        const char *codec;
        bool (*is_keyframe)(struct picture p);
    } known[] = {
        { "msmpeg4v1", msmpeg4v1 }, { "msmpeg4v2", msmpeg4 }, { "msmpeg4v3", msmpeg4 },
        { "wmv1", msmpeg4 },        { "wmv2", wmv2 },         { "flv1", flv1 },
        { "h263", h263 },           { "h263p", h263 },        { "cinepak", cinepak },
    };

    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
        if (strcmp(known[i].codec, codec) == 0)
            return known[i].is_keyframe((struct picture){ picture, len });
    return -ENOTSUP;
}

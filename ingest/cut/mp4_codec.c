/* mp4_codec: names a track's codec as browsers want it. */
#include "ingest/cut/mp4_codec.h"
#include <stdio.h>
#include <string.h>

#define HEVC_PROFILE_BYTES 12 /* general profile, tier, flags and level (ITU-T H.265, 7.3.3) */

/* Copy the first `want` bytes of the first NAL unit whose type is `type` from an Annex B stream,
 * without its header and its emulation prevention bytes (00 00 03). */
static bool nal_find(const uint8_t *b, size_t len, uint8_t type_mask, uint8_t type, size_t header,
                     uint8_t *ret, size_t want)
{
    for (size_t at = 3; at < len; at++) {
        size_t got = 0;
        unsigned zeros = 0;

        if (b[at - 3] != 0 || b[at - 2] != 0 || b[at - 1] != 1 || (b[at] & type_mask) != type)
            continue;
        for (size_t n = at + header; n < len && got < want; n++) {
            if (zeros >= 2 && b[n] == 3) {
                zeros = 0;
                continue;
            }
            zeros = b[n] == 0 ? zeros + 1 : 0;
            ret[got++] = b[n];
        }
        return got == want;
    }
    return false;
}

static void name_h264(const uint8_t *b, size_t len, char *ret)
{
    uint8_t sps[3]; /* profile, constraints, level */

    if (len >= 4 && b[0] == 1)
        memcpy(sps, b + 1, sizeof(sps));
    else if (!nal_find(b, len, 0x1f, 7, 1, sps, sizeof(sps)))
        return;
    snprintf(ret, MP4_CODEC_BYTES, "avc1.%02x%02x%02x", sps[0], sps[1], sps[2]);
}

/* ISO/IEC 14496-15, annex E.3. */
static void name_hevc(const uint8_t *b, size_t len, char *ret)
{
    static const char *const spaces[] = { "", "A", "B", "C" };
    uint8_t sps[1 + HEVC_PROFILE_BYTES]; /* The first byte of an SPS has other facts. */
    const uint8_t *p = sps + 1;
    uint32_t flags = 0;
    int at;

    if (len >= 1 + HEVC_PROFILE_BYTES && b[0] == 1)
        memcpy(sps, b, sizeof(sps));
    else if (!nal_find(b, len, 0x7e, 33 << 1, 2, sps, sizeof(sps)))
        return;
    for (unsigned i = 0; i < 32; i++) /* in reverse order of the bits */
        flags |= (uint32_t)(p[1 + i / 8] >> (7 - i % 8) & 1) << i;
    at = snprintf(ret, MP4_CODEC_BYTES, "hvc1.%s%u.%x.%c%u", spaces[p[0] >> 6], p[0] & 0x1fu, flags,
                  (p[0] & 0x20) != 0 ? 'H' : 'L', p[11]);
    for (unsigned last = 6, i = 0; i < last; i++) {
        while (last > i && p[5 + last - 1] == 0)
            last--;
        if (i < last)
            at += snprintf(ret + at, MP4_CODEC_BYTES - (size_t)at, ".%x", p[5 + i]);
    }
}

/* AV1 Codec ISO Media File Format Binding, 2.3 and 5. */
static void name_av1(const uint8_t *b, size_t len, char *ret)
{
    unsigned depth;

    if (len < 4 || b[0] != 0x81)
        return;
    depth = (b[2] & 0x40) == 0 ? 8 : (b[2] & 0x20) == 0 ? 10 : 12;
    snprintf(ret, MP4_CODEC_BYTES, "av01.%u.%02u%c.%02u", b[1] >> 5, b[1] & 0x1fu,
             (b[2] & 0x80) != 0 ? 'H' : 'M', depth);
}

static void name_vp9(int profile, char *ret)
{
    if (profile < 0 || profile > 3)
        profile = 0;
    /* Containers do not tell the level, and browsers only check that there is one. */
    snprintf(ret, MP4_CODEC_BYTES, "vp09.%02d.10.%02d", profile, profile >= 2 ? 10 : 8);
}

/* The audio object type is in the first bits of the AudioSpecificConfig (ISO/IEC 14496-3). A
 * transport stream has none there: it is AAC-LC then, or can be played as such. */
static void name_aac(const uint8_t *b, size_t len, char *ret)
{
    unsigned type = len >= 2 ? b[0] >> 3 : 2;

    if (type == 31)
        type = 32 + ((b[0] & 7u) << 3 | b[1] >> 5);
    snprintf(ret, MP4_CODEC_BYTES, "mp4a.40.%u", type != 0 ? type : 2);
}

void mp4_codec_name(const char *codec, int profile, const uint8_t *setup, size_t len,
                    char ret[MP4_CODEC_BYTES])
{
    static const char *const plain[][2] = {
        { "opus", "opus" }, { "flac", "flac" },   { "ac3", "ac-3" },
        { "eac3", "ec-3" }, { "mp3", "mp4a.6B" },
    };

    ret[0] = '\0';
    if (setup == NULL)
        len = 0;
    if (strcmp(codec, "h264") == 0)
        name_h264(setup, len, ret);
    else if (strcmp(codec, "hevc") == 0)
        name_hevc(setup, len, ret);
    else if (strcmp(codec, "av1") == 0)
        name_av1(setup, len, ret);
    else if (strcmp(codec, "vp9") == 0)
        name_vp9(profile, ret);
    else if (strcmp(codec, "aac") == 0)
        name_aac(setup, len, ret);
    for (size_t i = 0; i < sizeof(plain) / sizeof(plain[0]); i++)
        if (strcmp(codec, plain[i][0]) == 0)
            snprintf(ret, MP4_CODEC_BYTES, "%s", plain[i][1]);
}

/* CRC-32C and CRC-64 through isa-l, which picks the instructions of this CPU at run time. The door
 * to isa-l/crc.h. Cannot fail. */
#include "common/base/crc.h"

#include <isa-l/crc.h>
#include <isa-l/crc64.h>

/* isa-l takes lengths as int. Pieces whose length is a multiple of 4 KiB keep its fast path
 * aligned. */
#define CRC_PIECE_BYTES_MAX ((size_t)1 << 30)

uint32_t vs_crc32c(uint32_t crc, const void *bytes, size_t len)
{
    const uint8_t *pos = bytes;

    crc = ~crc;
    while (len > 0) {
        size_t piece = len < CRC_PIECE_BYTES_MAX ? len : CRC_PIECE_BYTES_MAX;

        /* The cast drops const: isa-l only reads, but takes no const pointer. */
        crc = crc32_iscsi((unsigned char *)(uintptr_t)pos, (int)piece, crc);
        pos += piece;
        len -= piece;
    }
    return ~crc;
}

uint64_t vs_crc64(uint64_t crc, const void *bytes, size_t len)
{
    return len > 0 ? crc64_ecma_refl(crc, bytes, len) : crc;
}

/* crc_join: the CRC-32C (common/base/crc.h) of a message from those of its parts, without their
 * bytes. Appending n bytes multiplies a CRC by x^(8n), modulo the polynomial.
 *
 * Pure. */
#ifndef VS_COMMON_BASE_CRC_JOIN_H
#define VS_COMMON_BASE_CRC_JOIN_H

#include <stdint.h>

uint32_t vs_crc32c_join(uint32_t first, uint32_t second, uint64_t second_bytes);
/* Return what vs_crc32c() gives for so many zero bytes. */
uint32_t vs_crc32c_zeros(uint32_t crc, uint64_t bytes);

#endif

/* crc_join: see the header. Polynomials are reflected: the highest bit is x^0. */
#include "common/base/crc_join.h"

#define POLYNOMIAL UINT32_C(0x82f63b78)
#define X_POWER_0  UINT32_C(0x80000000)
#define X_POWER_8  (X_POWER_0 >> 8)

static uint32_t multiply(uint32_t a, uint32_t b)
{
    uint32_t product = 0;

    for (uint32_t term = X_POWER_0; term != 0; term >>= 1) {
        if ((a & term) != 0)
            product ^= b;
        b = (b >> 1) ^ ((b & 1) * POLYNOMIAL);
    }
    return product;
}

static uint32_t shift(uint32_t crc, uint64_t bytes)
{
    for (uint32_t power = X_POWER_8; bytes != 0; bytes >>= 1) {
        if ((bytes & 1) != 0)
            crc = multiply(crc, power);
        power = multiply(power, power);
    }
    return crc;
}

uint32_t vs_crc32c_join(uint32_t first, uint32_t second, uint64_t second_bytes)
{
    return shift(first, second_bytes) ^ second;
}

uint32_t vs_crc32c_zeros(uint32_t crc, uint64_t bytes)
{
    return ~shift(~crc, bytes);
}

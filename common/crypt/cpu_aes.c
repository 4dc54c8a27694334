/* cpu_aes: see the header. The bits are those of OPENSSL_ia32cap(3) and of OpenSSL's arm_arch.h. */
#include "common/crypt/cpu_aes.h"
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

static const struct {
    const char *prefix;
    unsigned aes_bit;
} processors[] = {
    { "OPENSSL_ia32cap=", 57 },
    { "OPENSSL_armcap=", 2 },
};

bool cpu_settings_have_aes(const char *settings)
{
    for (size_t i = 0; settings != NULL && i < sizeof(processors) / sizeof(processors[0]); i++) {
        const char *found = strstr(settings, processors[i].prefix);
        unsigned long long bits;

        if (found == NULL)
            continue;
        bits = strtoull(found + strlen(processors[i].prefix), NULL, 16);
        return (bits >> processors[i].aes_bit & 1) != 0;
    }
    return true;
}

bool cpu_has_aes(void)
{
    return cpu_settings_have_aes(OPENSSL_info(OPENSSL_INFO_CPU_SETTINGS));
}

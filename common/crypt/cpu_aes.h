/* cpu_aes: whether this processor has instructions for AES. Without them, as on a Raspberry Pi 4,
 * ChaCha20 is several times as fast. Threads: any. */
#ifndef VS_COMMON_CRYPT_CPU_AES_H
#define VS_COMMON_CRYPT_CPU_AES_H

/* It is OpenSSL's finding, so OPENSSL_ia32cap and OPENSSL_armcap of the environment apply. */
bool cpu_has_aes(void);
/* Read OPENSSL_INFO_CPU_SETTINGS, which may be NULL. An unknown processor is taken to have them. */
bool cpu_settings_have_aes(const char *settings);

#endif

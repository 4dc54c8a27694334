/* version: the default for builds without a commit, and the syntax of versions. Pure. */
#include "common/base/version.h"

#include <string.h>

/* The Makefile links the three programs with a generated definition. Tests and benchmarks get this
 * one, so that a new commit does not relink them. */
__attribute__((weak)) const char *vs_version(void)
{
    return VS_VERSION "+unknown";
}

void vs_version_copy(char ret[VS_VERSION_BYTES], const char *text)
{
    static const char allowed[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.+-~";
    size_t len = text != NULL ? strspn(text, allowed) : 0;

    ret[0] = '\0';
    if (len > 0 && len < VS_VERSION_BYTES && text[len] == '\0')
        memcpy(ret, text, len + 1);
}

/* Compares names. Only the letters a to z have a case here; others match as they are. */
#include "common/text/name_order.h"
#include <string.h>

static int lower(char c)
{
    return c >= 'A' && c <= 'Z' ? c + 32 : (unsigned char)c;
}

int name_order(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    const char *whole_a = a, *whole_b = b;

    while (*a != '\0' && *b != '\0') {
        size_t len_a = strspn(a, digits), len_b = strspn(b, digits);
        int r = 0;

        if (len_a > 0 && len_b > 0) {
            size_t zeros_a = strspn(a, "0"), zeros_b = strspn(b, "0");

            len_a -= zeros_a;
            len_b -= zeros_b;
            a += zeros_a;
            b += zeros_b;
            r = len_a != len_b ? (len_a < len_b ? -1 : 1) : memcmp(a, b, len_a);
            a += len_a;
            b += len_b;
        } else {
            r = lower(*a++) - lower(*b++);
        }
        if (r != 0)
            return r;
    }
    return *a != *b ? (unsigned char)*a - (unsigned char)*b : strcmp(whole_a, whole_b);
}

bool name_has_words(const char *name, const char *words)
{
    size_t name_len = strlen(name);

    while (*words != '\0') {
        size_t len = strcspn(words, " ");

        if (len > 0 && memmem(name, name_len, words, len) == NULL)
            return false;
        words += len + strspn(words + len, " ");
    }
    return true;
}

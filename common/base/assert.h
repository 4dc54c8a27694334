/* Assertions that stay on in every build. They check what cannot happen unless the program has a
 * bug; continuing after one could destroy stored data. Input from a network or a disk can hold
 * anything and is never asserted. */
#ifndef VS_COMMON_BASE_ASSERT_H
#define VS_COMMON_BASE_ASSERT_H

[[noreturn]] void vs_assert_fail(const char *expr, const char *file, int line, const char *func);

#define VS_ASSERT(expr)                                                                            \
    do {                                                                                           \
        if (!(expr))                                                                               \
            vs_assert_fail(#expr, __FILE__, __LINE__, __func__);                                   \
    } while (0)

#endif

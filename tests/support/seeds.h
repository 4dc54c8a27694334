/* seeds: which seeds of a sweep a build runs. A build with a sanitizer takes many times as long for
 * each: it runs a quarter as many, and others than the release build. A build for an emulator
 * runs a twentieth. */
#ifndef VS_TESTS_SEEDS_H
#define VS_TESTS_SEEDS_H

#if defined(__SANITIZE_ADDRESS__)
#define SEED_FIRST    1000001u
#define SEED_COUNT(n) ((n) / 4)
#elif defined(__SANITIZE_THREAD__)
#define SEED_FIRST    2000001u
#define SEED_COUNT(n) ((n) / 4)
#elif defined(VS_TESTS_EMULATED)
#define SEED_FIRST    3000001u
#define SEED_COUNT(n) ((n) / 20)
#else
#define SEED_FIRST    1u
#define SEED_COUNT(n) (n)
#endif

#endif

/* full_disk: a small ext4 for one test, and another program that fills it. */
#ifndef VS_TESTS_FULL_DISK_H
#define VS_TESTS_FULL_DISK_H

#include "tests/support/loop_fs.h"

/* Mount it, or skip the test with the reason. loop_fs_close() unmounts it. */
void full_disk_new(struct loop_fs *fs, uint64_t bytes);
/* Take all free space but `spare_bytes`, or all space that was freed since the last call. */
void full_disk_fill(const struct loop_fs *fs, uint64_t spare_bytes);
/* Give everything back. */
void full_disk_free(const struct loop_fs *fs);

#endif

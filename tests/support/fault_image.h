/* Sparse byte image of one file: 4 KiB blocks, each a hole, allocated zeros, or bytes. For the
 * simulated disk (fault_io.h). Pure apart from malloc; without memory a test may abort.
 * Threads: none; the owner serialises calls. A zeroed struct is an empty image. */
#ifndef VS_TESTS_FAULT_IMAGE_H
#define VS_TESTS_FAULT_IMAGE_H

#include <stddef.h>
#include <stdint.h>

#define FAULT_IMAGE_BYTES_MAX (UINT64_C(1) << 36)

struct fault_image {
    uint8_t **blocks;   /* NULL: hole */
    size_t block_count; /* entries of blocks; behind them are holes */
    uint64_t bytes;     /* size of the file */
    uint64_t used;      /* blocks that are no holes */
};

/* All offsets and lengths end at or below FAULT_IMAGE_BYTES_MAX. */

/* Bytes at and behind the end read as zeros. */
void fault_image_read(const struct fault_image *img, void *dst, size_t len, uint64_t offset);
/* Write, allocate what was a hole, grow the size. */
void fault_image_write(struct fault_image *img, const void *src, size_t len, uint64_t offset);
/* Zeros, as bytes; holes stay holes. The size stays. */
void fault_image_zero(struct fault_image *img, uint64_t len, uint64_t offset);
/* Zeros; whole blocks inside become holes. The size stays. */
void fault_image_punch(struct fault_image *img, uint64_t len, uint64_t offset);
/* Holes become allocated zeros; grow the size. */
void fault_image_allocate(struct fault_image *img, uint64_t len, uint64_t offset);
/* Set the size; what is cut off is given back. */
void fault_image_truncate(struct fault_image *img, uint64_t bytes);
/* Is the block (by number) no hole? */
bool fault_image_has_block(const struct fault_image *img, uint64_t block);
void fault_image_copy(struct fault_image *dst, const struct fault_image *src);
void fault_image_close(struct fault_image *img);

#endif

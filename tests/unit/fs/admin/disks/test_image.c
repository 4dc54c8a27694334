/* What a format may be written over, and its record. */
#include "common/base/err.h"
#include "fs/admin/disks/image.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct disk_image make_image(void)
{
    struct disk_image image = { .disk_bytes = DISK_BYTES_MIN, .sector_bytes = 512 };
    uint8_t block[DISK_BLOCK_BYTES];

    memset(block, 0x5a, sizeof(block));
    assert_int_equal(disk_image_add(&image, 0, block), -EINVAL);
    assert_int_equal(disk_image_add(&image, IMAGE_PARTITION_START, block), 0);
    assert_int_equal(disk_image_add(&image, IMAGE_PARTITION_START, block), -EINVAL);
    assert_int_equal(disk_image_add(&image, DISK_BYTES_MIN, block), -EINVAL);
    assert_int_equal(disk_image_add(&image, 512, block), -EINVAL);
    return image;
}

static void any_foreign_bit_forbids_a_write(void **state)
{
    struct disk_image image = make_image();
    uint8_t disk[2 * DISK_BLOCK_BYTES] = { 0 };

    (void)state;
    memcpy(disk, image.blocks[0].data, DISK_BLOCK_BYTES / 2); /* a torn write */
    assert_true(disk_image_may_overwrite(&image, IMAGE_PARTITION_START, disk, sizeof(disk)));
    assert_false(disk_image_may_overwrite(&image, 0, disk, sizeof(disk)));
    for (size_t i = 0; i < sizeof(disk); i++) {
        disk[i] ^= 1;
        assert_false(disk_image_may_overwrite(&image, IMAGE_PARTITION_START, disk, sizeof(disk)));
        disk[i] ^= 1;
    }
    memset(disk, 0xff, sizeof(disk));
    assert_false(disk_image_may_overwrite(&image, 0, disk, sizeof(disk)));
    disk_image_close(&image);
}

static void only_an_intact_record_is_decoded(void **state)
{
    struct disk_image image = make_image(), decoded;
    struct vs_buf record = { 0 };

    (void)state;
    assert_int_equal(disk_image_encode(&image, &record), 0);
    for (size_t i = 0; i < record.len; i++) {
        assert_int_equal(disk_image_decode(record.data, i, &decoded), -VS_ECORRUPT);
        record.data[i] ^= 1;
        assert_int_equal(disk_image_decode(record.data, record.len, &decoded), -VS_ECORRUPT);
        assert_int_equal(decoded.count, 0);
        record.data[i] ^= 1;
    }
    assert_int_equal(disk_image_decode(record.data, record.len, &decoded), 0);
    assert_int_equal(decoded.count, 1);
    assert_memory_equal(decoded.blocks, image.blocks, sizeof(image.blocks[0]));
    disk_image_close(&decoded);
    disk_image_close(&image);
    vs_buf_close(&record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_foreign_bit_forbids_a_write),
        cmocka_unit_test(only_an_intact_record_is_decoded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

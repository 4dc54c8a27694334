/* device: stacks of block devices in a made-up sysfs. tests/e2e/cases/shared_disks.sh has real
 * ones. */
#include "common/os/device.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>

#include <cmocka.h>

static char root[TEMP_DIR_BYTES];

static const char tree[] =
    "mkdir -p sys/devices sys/dev/block sys/fs/btrfs/u1/devices proc/self; D=$PWD/sys/devices\n"
    "disk() { mkdir -p $D/$1/slaves; ln -s $D/$1 sys/dev/block/$2; }\n"
    "part() { mkdir $D/$1; : >$D/$1/partition; ln -s $D/$1 sys/dev/block/$2; }\n"
    "on() { ln -s $D/$2 $D/$1/slaves/; }\n"
    "disk sda 8:0; part sda/sda1 8:1; part sda/sda2 8:2; disk sdb 8:16; part sdb/sdb1 8:17\n"
    "disk dm-0 253:0; on dm-0 sda/sda2\n"               /* LUKS */
    "disk dm-1 253:1; on dm-1 dm-0; on dm-1 sda/sda1\n" /* LVM on one disk */
    "disk md0 9:0; on md0 sda/sda1; on md0 sdb/sdb1; part md0/md0p1 259:9\n"
    "disk dm-2 253:2; on dm-2 dm-2\n" /* a cycle */
    "disk nvme0n1 259:0; disk nvme0n2 259:1; mkdir $D/nvme0\n"
    "ln -s $D/nvme0 $D/nvme0n1/device; ln -s $D/nvme0 $D/nvme0n2/device\n"
    "ln -s $D/dm-0 $D/sdb sys/fs/btrfs/u1/devices/\n"
    "spins() { mkdir $D/$1/queue; echo $2 >$D/$1/queue/rotational; }\n"
    "disk vda 254:0; spins vda 1; spins sda 0; spins sdb 1; spins dm-0 1; spins md0 0\n"
    "disk sdc 8:32; spins sdc 1; mkdir $D/sdc/device; echo QEMU HARDDISK >$D/sdc/device/model\n"
    "echo 1 0 20 0 1 0 300 0 >$D/sdb/stat; echo 1 0 4000 0 0 0 0 0 >$D/dm-0/stat\n"
    "disk sdd 8:48; part sdd/sdd1 8:49; disk sde 8:64; mkdir $D/sdd/device\n"
    "disk md1 9:1; on md1 sdd/sdd1; on md1 sde\n"
    "ids() { mkdir -p $1/proc/sys/kernel/random $1/etc; echo $3 >$1/etc/machine-id\n"
    "echo $2 >$1/proc/sys/kernel/random/boot_id; }\n"
    "ids host b1 m1; ids same b1 m1; ids container b1 m2; ids clone b2 m1\n"
    "printf '1 2 0:%s / /m rw shared:1 - %s %s rw\\n' 50 zfs tank 51 zfs tank/a/b 52 zfs tank2/a "
    "60 nfs4 nas:/a 61 cifs //nas/b 62 nfs other:/a 70 tmpfs x 71 tmpfs x >proc/self/mountinfo\n";

static int setup(void **state)
{
    char script[sizeof(tree) + TEMP_DIR_BYTES + 32];

    (void)state;
    temp_dir_make(root);
    snprintf(script, sizeof(script), "set -e; cd '%s'\n%s", root, tree);
    return system(script); /* NOLINT(cert-env33-c) */
}

static int teardown(void **state)
{
    (void)state;
    temp_dir_remove(root);
    return 0;
}

static struct device_identity identify(unsigned major, unsigned minor, const char *btrfs)
{
    struct device_identity found;

    device_identify_in(root, makedev(major, minor), btrfs, &found);
    return found;
}

static uint64_t only_disk(unsigned major, unsigned minor)
{
    struct device_identity found = identify(major, minor, NULL);

    assert_int_equal(found.disks.count, 1);
    return found.disks.id[0];
}

static void assert_on_both_disks(struct device_identity found)
{
    assert_int_equal(found.disks.count, 2);
    assert_true(disk_set_has(&found.disks, only_disk(8, 0)));
    assert_true(disk_set_has(&found.disks, only_disk(8, 16)));
}

static void partitions_and_volumes_share_their_disk_but_not_their_space(void **state)
{
    (void)state;
    assert_int_equal(only_disk(8, 1), only_disk(8, 2));
    assert_int_equal(only_disk(8, 1), only_disk(253, 1));
    assert_int_equal(only_disk(259, 0), only_disk(259, 1));
    assert_int_not_equal(only_disk(8, 1), only_disk(8, 17));
    assert_int_not_equal(identify(8, 1, NULL).pool, identify(8, 2, NULL).pool);
    assert_on_both_disks(identify(259, 9, NULL));
}

static void subvolumes_and_datasets_share_both(void **state)
{
    (void)state;
    assert_on_both_disks(identify(0, 40, "u1"));
    assert_int_equal(identify(0, 40, "u1").pool, identify(0, 41, "u1").pool);
    assert_int_not_equal(identify(0, 40, "u1").pool, identify(0, 42, "u2").pool);
    assert_int_equal(only_disk(0, 50), only_disk(0, 51));
    assert_int_equal(identify(0, 50, NULL).pool, identify(0, 51, NULL).pool);
    assert_int_not_equal(only_disk(0, 50), only_disk(0, 52));
}

static void a_file_server_is_one_disk(void **state)
{
    (void)state;
    assert_int_equal(only_disk(0, 60), only_disk(0, 61));
    assert_int_not_equal(only_disk(0, 60), only_disk(0, 62));
}

static void what_cannot_be_resolved_is_a_disk_of_its_own(void **state)
{
    (void)state;
    assert_int_not_equal(only_disk(0, 70), only_disk(0, 71));
    assert_int_not_equal(only_disk(7, 0), only_disk(7, 1));
    assert_int_not_equal(only_disk(253, 2), only_disk(8, 0));
}

static void the_type_is_that_of_the_disks_below(void **state)
{
    (void)state;
    assert_int_equal(identify(8, 1, NULL).type, DISK_SSD);
    assert_int_equal(identify(8, 17, NULL).type, DISK_HDD);
    assert_int_equal(identify(253, 1, NULL).type, DISK_SSD);
    assert_int_equal(identify(259, 9, NULL).type, DISK_HDD); /* a mirror of both kinds */
    assert_int_equal(identify(0, 40, "u1").type, DISK_HDD);
    assert_int_equal(identify(254, 0, NULL).type, DISK_UNKNOWN);
    assert_int_equal(identify(8, 32, NULL).type, DISK_UNKNOWN); /* emulated by QEMU */
    assert_int_equal(identify(0, 50, NULL).type, DISK_UNKNOWN);
}

static void the_activity_of_a_btrfs_is_that_of_its_devices(void **state)
{
    const struct device_identity btrfs = identify(0, 40, "u1"), zfs = identify(0, 50, NULL);
    uint64_t sectors;

    (void)state;
    assert_int_equal(device_poll(root, &btrfs, &sectors), 0);
    assert_int_equal(sectors, 4320);
    assert_int_equal(device_poll(root, &zfs, &sectors), 0);
    assert_int_equal(sectors, 0);
}

static int poll_after(const char *command, const struct device_identity *device)
{
    char script[TEMP_DIR_BYTES + 128];
    uint64_t sectors;

    snprintf(script, sizeof(script), "cd '%s/sys/devices' && %s", root, command);
    assert_int_equal(system(script), 0); /* NOLINT(cert-env33-c) */
    return device_poll(root, device, &sectors);
}

static void a_device_is_gone_when_all_its_disks_are(void **state)
{
    const struct device_identity partition = identify(8, 49, NULL), disk = identify(8, 64, NULL),
                                 mirror = identify(9, 1, NULL), cycle = identify(253, 2, NULL);

    (void)state;
    assert_int_equal(poll_after("echo blocked >sdd/device/state", &partition), 0);
    assert_int_equal(poll_after("echo offline >sdd/device/state", &partition), -ENODEV);
    assert_int_equal(poll_after("echo 2048 >sde/size", &mirror), 0);
    assert_int_equal(poll_after("echo 0 >sde/size", &mirror), -ENODEV);
    assert_int_equal(poll_after("rm -r sde", &disk), -ENODEV);
    assert_int_equal(poll_after("true", &cycle), 0);
}

static uint64_t machine_of(const char *system, const char *name)
{
    char path[TEMP_DIR_BYTES + 16];

    snprintf(path, sizeof(path), "%s/%s", root, system);
    return device_machine_in(path, name);
}

static void a_machine_is_its_name_or_else_its_boot_id_and_machine_id(void **state)
{
    (void)state;
    assert_int_equal(machine_of("host", NULL), machine_of("same", ""));
    assert_int_not_equal(machine_of("host", NULL), machine_of("container", NULL));
    assert_int_not_equal(machine_of("host", NULL), machine_of("clone", NULL));
    assert_int_equal(machine_of("host", "alpha"), machine_of("clone", "alpha"));
    assert_int_not_equal(machine_of("host", "alpha"), machine_of("host", "beta"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_type_is_that_of_the_disks_below),
        cmocka_unit_test(partitions_and_volumes_share_their_disk_but_not_their_space),
        cmocka_unit_test(subvolumes_and_datasets_share_both),
        cmocka_unit_test(the_activity_of_a_btrfs_is_that_of_its_devices),
        cmocka_unit_test(a_device_is_gone_when_all_its_disks_are),
        cmocka_unit_test(a_file_server_is_one_disk),
        cmocka_unit_test(what_cannot_be_resolved_is_a_disk_of_its_own),
        cmocka_unit_test(a_machine_is_its_name_or_else_its_boot_id_and_machine_id),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}

/* mirror_encrypted_disk: the layout of an encrypted mirror on a disk (docs/FORMAT.md).
 *
 * The node is below COPY_MIRROR_DIRECTORY, so that a list of disks calls this one a mirror. The
 * metadata stays on the machine, because it has the names in plain. */
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/rand.h"
#include "common/os/device.h"
#include "common/os/dir.h"
#include "common/os/text_file.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define ID_FILE        COPY_MIRROR_DIRECTORY "/encrypted"
#define NODE_DIRECTORY COPY_MIRROR_DIRECTORY "/node"
#define README_TEXT                                                                                \
    "This disk is not empty: it has an encrypted backup of a V-Stack library.\n"                   \
    "To restore it, set up a new library, and run as root, with the key at hand:\n\n"              \
    "    vstackfs mirror --restore THIS_DIRECTORY /mnt/videos\n"

static const char *path_on_disk(const char *directory, const char *name,
                                char ret[MIRROR_ENCRYPTED_PATH_BYTES])
{
    snprintf(ret, MIRROR_ENCRYPTED_PATH_BYTES, "%.4095s/%.40s", directory, name);
    return ret;
}

bool mirror_disk_is_encrypted(const char *directory)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];

    return access(path_on_disk(directory, ID_FILE, path), F_OK) == 0;
}

bool mirror_wants_encryption(const struct cli_args *a, const char *source, const char *destination)
{
    VS_AUTO_FREE char *real = realpath(destination, NULL);
    CLI_AUTO_JSON struct vs_json *records = NULL;
    char mount[CLI_PATH_BYTES];

    if (mirror_is_in_bucket(destination) || a->encrypt || mirror_disk_is_encrypted(destination))
        return true;
    if (a->plain || real == NULL || vs_dir_is_empty(AT_FDCWD, real) != 1 ||
        !cli_mount_of(source, mount))
        return false;
    records = mirror_records(mount);
    return vs_json_get(mirror_record_find(records, "destination", real), "encrypted") != NULL;
}

static int load_id(struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];
    VS_AUTO_FREE char *text = NULL;
    size_t len;
    const int r =
        text_file_load(path_on_disk(e->name, ID_FILE, path), MIRROR_ID_BYTES, &text, &len);

    if (r < 0)
        return cli_fail("%s: %s", path, strerror(-r));
    if (strspn(text, "0123456789abcdef") != MIRROR_ID_BYTES - 1)
        return cli_fail("%s is damaged; write any 16 hexadecimal digits into it", path);
    snprintf(e->id, sizeof(e->id), "%.*s", MIRROR_ID_BYTES - 1, text);
    e->has_node_on_disk =
        access(path_on_disk(e->name, NODE_DIRECTORY "/store.id", path), F_OK) == 0;
    return 0;
}

/* An interrupted creation may have left COPY_MIRROR_DIRECTORY, without anything in it. */
static bool is_unused(const char *directory)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES];

    (void)rmdir(path_on_disk(directory, COPY_MIRROR_DIRECTORY, path));
    return vs_dir_is_empty(AT_FDCWD, directory) == 1;
}

/* An empty directory may be the mount point of a disk that is missing. */
static int check_new_disk(const struct mirror_encrypted *e, const char *mount)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(mount);
    char other[CLI_PATH_BYTES];

    if (e->args->restore || e->args->adopt)
        return cli_fail("%s: it has no encrypted mirror", e->name);
    if (cli_mount_of(e->name, other))
        return cli_fail("%s: it is in a library; --encrypt needs a plain disk", e->name);
    if (!is_unused(e->name))
        return cli_fail("%s: it is not empty, and a plain mirror cannot be encrypted later; name "
                        "an empty directory",
                        e->name);
    if (records == NULL)
        return cli_fail("%s: cannot read the list of its mirrors", mount);
    if (!e->args->is_new && mirror_record_find(records, "destination", e->name) != NULL)
        return mirror_fail_absent(e->name);
    return 0;
}

static int confirm_system_disk(struct mirror_encrypted *e)
{
    VS_AUTO_FD int fd = open(e->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity device;

    if (fd < 0)
        return cli_fail("%s: %s", e->name, strerror(errno));
    device_identify(fd, &device);
    return copy_confirm_system_disk(&(struct copy_root){ .path = e->name, .pool = device.pool },
                                    e->args->yes || e->args->dry_run || !cli_can_ask());
}

int mirror_disk_examine(struct mirror_encrypted *e, const char *directory, const char *mount)
{
    uint8_t random[MIRROR_ID_BYTES / 2];

    if (realpath(directory, e->name) == NULL)
        return cli_fail("%s: %s; it must be an existing directory", directory, strerror(errno));
    path_on_disk(e->name, NODE_DIRECTORY, e->place);
    if (mirror_disk_is_encrypted(e->name))
        return load_id(e);
    vs_rand_system(random, sizeof(random));
    vs_hex(random, sizeof(random), e->id);
    return check_new_disk(e, mount) || confirm_system_disk(e);
}

static int make_private_directory(const char *path)
{
    return mkdir(path, 0700) < 0 && errno != EEXIST ? -errno : 0;
}

int mirror_disk_mark(const struct mirror_encrypted *e)
{
    char path[MIRROR_ENCRYPTED_PATH_BYTES], line[MIRROR_ID_BYTES + 1];
    int r = 0;

    snprintf(line, sizeof(line), "%s\n", e->id);
    if (chown(e->name, 0, 0) < 0 || chmod(e->name, 0700) < 0)
        return cli_fail("%s: %s; a mirror needs a file system with owners, such as ext4", e->name,
                        strerror(errno));
    r = make_private_directory(path_on_disk(e->name, COPY_MIRROR_DIRECTORY, path));
    if (r == 0)
        r = text_file_save(path_on_disk(e->name, ID_FILE, path), line, 0600);
    if (r == 0)
        r = text_file_save(path_on_disk(e->name, "README.txt", path), README_TEXT, 0644);
    if (r == 0)
        r = make_private_directory(path_on_disk(e->name, NODE_DIRECTORY, path));
    return r < 0 ? cli_fail("%s: %s", path, strerror(-r)) : 0;
}

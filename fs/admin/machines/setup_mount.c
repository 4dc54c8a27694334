/* setup_mount: turns mount.conf into the settings of a cluster's mount, keeping the user's options.
 *
 * The mount's data directory is DATA/mount, beside the directory of the replica. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/crypt/key_source.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/setup_impl.h"
#include "meta/client/root_attr.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define DATA_DEFAULT       "/var/lib/vstack"
#define MOUNTPOINT_DEFAULT "/mnt/videos"
#define MOUNT_DATA         "/mount"

/* ---- reading ---- */

/* Make a path absolute. A mount point is not resolved, because its mount may hang. */
static int absolute(struct setup *s, const char *path, bool resolve, char ret[CLUSTER_DATA_BYTES])
{
    VS_AUTO_FREE char *real = resolve ? realpath(path, NULL) : NULL, *cwd = getcwd(NULL, 0);
    bool is_relative = path[0] != '/' && cwd != NULL;
    char full[2 * CLUSTER_DATA_BYTES];

    if (real != NULL)
        snprintf(full, sizeof(full), "%s", real);
    else
        snprintf(full, sizeof(full), "%s%s%s", is_relative ? cwd : "", is_relative ? "/" : "",
                 path);
    if (machine_check_path(full, s->why) < 0)
        return -EINVAL;
    memcpy(ret, full, strlen(full) + 1);
    return 0;
}

static void take_option(void *arg, const char *name, const char *value)
{
    struct setup *s = arg;
    const size_t len = strlen(s->kept_options);
    const bool is_replaced = strcmp(name, "--existing") == 0 || strcmp(name, "--disk") == 0 ||
                             strcmp(name, "--cluster") == 0;

    if (strcmp(name, "--key-file") == 0)
        snprintf(s->key_file, sizeof(s->key_file), "%s", value);
    else if (strcmp(name, "--encrypt") == 0)
        s->encrypt = s->local.is_member;
    else if (!is_replaced)
        snprintf(s->kept_options + len, sizeof(s->kept_options) - len, " %s%s%s", name,
                 value != NULL ? " " : "", value != NULL ? value : "");
}

static int read_options(struct setup *s)
{
    char options[UNIT_VALUE_BYTES];
    bool is_quoted;

    (void)unit_setting(s->mount_conf, "OPTIONS", options);
    is_quoted = strpbrk(options, "\"'\\$`") != NULL;
    s->kept_options[0] = '\0';
    if (unit_options_read(options, s->why, take_option, s) < 0)
        return -EINVAL;
    if (is_quoted || strlen(s->kept_options) + 1 == sizeof(s->kept_options))
        return setup_fail(s, -EINVAL,
                          "OPTIONS in %s is quoted, or too long to be rewritten; remove "
                          "those options, and add them again afterwards",
                          s->mount_conf);
    return 0;
}

static int choose_data(struct setup *s, const char *configured)
{
    const char *given = s->request->data;
    char data[CLUSTER_DATA_BYTES];

    if (given == NULL && s->local.data[0] != '\0')
        return 0;
    if (absolute(s, given != NULL ? given : configured, true, data) < 0)
        return -EINVAL;
    if (s->local.is_member && strcmp(data, s->local.data) != 0)
        return setup_fail(s, -EEXIST, "this machine is already in a cluster, with --data %s",
                          s->local.data);
    memcpy(s->local.data, data, sizeof(data));
    return directory_check_access(&s->local, data, s->why);
}

/* mount.conf is about to be replaced, so it must not be that of another library. */
static int check_no_other_library(struct setup *s, const char *configured)
{
    char path[UNIT_VALUE_BYTES + 16];

    snprintf(path, sizeof(path), "%s/lock", configured);
    if (s->unit_has_library || s->request->no_mount || access(path, F_OK) < 0)
        return 0;
    return setup_fail(s, -EEXIST,
                      "%.300s mounts another library, in %.300s; add --no-mount to leave it alone",
                      s->mount_conf, configured);
}

int setup_read_mount(struct setup *s)
{
    const struct setup_request *q = s->request;
    char value[UNIT_VALUE_BYTES], data[CLUSTER_DATA_BYTES], own[MACHINE_PATH_BYTES];
    struct stat st;
    int r;

    machine_config_path(s->mount_conf, "mount.conf");
    r = absolute(s, unit_setting(s->mount_conf, "DATA", value) ? value : DATA_DEFAULT, true, data);
    if (r == 0)
        r = choose_data(s, data);
    if (r < 0)
        return r;
    snprintf(own, sizeof(own), "%s" MOUNT_DATA, s->local.data);
    s->unit_has_library = strcmp(data, s->local.data) == 0 || strcmp(data, own) == 0;
    r = check_no_other_library(s, data);
    if (r < 0 || q->no_mount)
        return r;
    if (!unit_setting(s->mount_conf, "MOUNTPOINT", value))
        snprintf(value, sizeof(value), MOUNTPOINT_DEFAULT);
    r = absolute(s, q->mountpoint != NULL ? q->mountpoint : value, false, s->mountpoint);
    if (r == 0)
        r = read_options(s);
    if (r == 0 && q->key_file != NULL)
        r = absolute(s, q->key_file, true, s->key_file);
    if (r == 0 && q->key_file != NULL &&
        (stat(s->key_file, &st) < 0 || !S_ISREG(st.st_mode) || strpbrk(s->key_file, " '") != NULL))
        return setup_fail(
            s, -EINVAL,
            "--key-file must be an existing file that the mount can read at every boot, with "
            "no space or quote in its path");
    s->encrypt = s->encrypt || q->encrypt;
    return r;
}

/* ---- the key ---- */

const char *setup_mount_key(struct setup *s)
{
    if (unit_mounts_cluster() && unit_has_option("key-file", s->key_file, sizeof(s->key_file)))
        return s->key_file;
    return NULL;
}

static int check_key_file(struct setup *s, const struct vs_buf *slots_text)
{
    struct key_source source = { .file = s->key_file };
    struct crypt_key *key = NULL;
    struct key_slots slots;
    int r;

    if (s->key_file[0] == '\0' && unit_mentions(MOUNT_UNIT, "=" KEY_CREDENTIAL))
        return 0;
    if (s->key_file[0] == '\0')
        return setup_fail(s, -ENOKEY,
                          "the library is encrypted, and the mount needs its key at every boot; "
                          "give --key-file FILE, a file with a key or passphrase%s",
                          slots_text != NULL ? ", or --no-mount" : "");
    r = key_source_read(&source, slots_text == NULL, s->why);
    if (r == 0 && slots_text != NULL) {
        key = crypt_key_new(NULL);
        if (key == NULL || key_slots_parse(slots_text->data, slots_text->len, &slots) < 0 ||
            key_source_open(&source, &slots, key) < 0)
            r = setup_fail(s, -EACCES, "%s does not unlock the library%s", s->key_file,
                           key_source_hint(&source));
    }
    crypt_key_free(key);
    key_source_wipe(&source);
    return r;
}

int setup_check_new_key(struct setup *s)
{
    if (s->request->encrypt && s->request->no_mount)
        return setup_fail(s, -EINVAL, "--encrypt needs a mount, which creates the key");
    if (!s->encrypt && s->key_file[0] != '\0')
        return setup_fail(s, -EINVAL,
                          "the library is not encrypted; omit --key-file, or add --encrypt when "
                          "you create a library");
    return s->encrypt ? check_key_file(s, NULL) : 0;
}

int setup_check_key(struct setup *s, struct meta_client *meta)
{
    struct vs_buf slots = { 0 };
    int r = root_attr_read(meta, NS_KEYS_XATTR, &slots);

    if (r < 0)
        r = setup_fail(s, r, "cannot read the metadata: %s", vs_err_text(r));
    else if (slots.len == 0 && s->request->encrypt)
        r = setup_fail(s, -EINVAL, "the existing library is not encrypted; omit --encrypt");
    else if (slots.len == 0)
        r = setup_check_new_key(s);
    else if (!s->request->no_mount)
        r = check_key_file(s, &slots);
    vs_buf_close(&slots);
    return r;
}

/* ---- writing and starting ---- */

int setup_save_mount(struct setup *s)
{
    char data[MACHINE_PATH_BYTES], cluster[MACHINE_PATH_BYTES], options[UNIT_VALUE_BYTES];
    const char *const settings[] = { "DATA",    data,    "MOUNTPOINT", s->mountpoint,
                                     "OPTIONS", options, NULL };

    snprintf(data, sizeof(data), "%s" MOUNT_DATA, s->local.data);
    snprintf(options, sizeof(options), "--cluster %s%s%s%s%s",
             machine_config_path(cluster, "cluster.json"), s->encrypt ? " --encrypt" : "",
             s->key_file[0] != '\0' ? " --key-file " : "", s->key_file, s->kept_options);
    return unit_set(s->mount_conf, settings, s->why);
}

/* A new library belongs to the user of the replica that created it, who needs no access. */
static int take_from_replica_user(struct setup *s, const char *name)
{
    char path[MACHINE_PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", s->mountpoint, name);
    if (s->local.is_viewer || !directory_is_given(path) || chown(path, 0, 0) == 0)
        return 0;
    return setup_fail(s, -errno, "cannot change the owner of %s: %s", path, strerror(errno));
}

int setup_start_mount(struct setup *s)
{
    char state[MACHINE_PATH_BYTES];
    int r;

    printf("Mounting the library on %s\n", s->mountpoint);
    fflush(stdout);
    snprintf(state, sizeof(state), "%s %s %s", s->local.name, s->mountpoint, s->key_file);
    r = unit_activate(MOUNT_UNIT, s->mount_conf, state, s->why);
    if (r == 0)
        r = unit_start(MOUNT_UNIT, s->why);
    if (r == 0)
        r = take_from_replica_user(s, "inbox");
    return r < 0 ? r : take_from_replica_user(s, ".");
}

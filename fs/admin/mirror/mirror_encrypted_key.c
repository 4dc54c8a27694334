/* mirror_encrypted_key: the key of an encrypted mirror, and its recovery sheet.
 *
 * The name `key` is a file with a key that was generated or typed, or a link to the user's own key
 * file, which is never copied. */
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/rand.h"
#include "common/os/secret_input.h"
#include "common/os/text_file.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define KEY_GROUPS     8 /* of 16 random bits */
#define KEY_TEXT_BYTES 1024
#define ATTEMPTS_MAX   3

static void own_key_path(const struct mirror_encrypted *e, char ret[MIRROR_ENCRYPTED_PATH_BYTES])
{
    snprintf(ret, MIRROR_ENCRYPTED_PATH_BYTES, "%s/key", e->directory);
}

static int save_key(const struct mirror_encrypted *e, const char *key)
{
    const int r = text_file_save(e->key_file, key, 0600);

    return r < 0 ? cli_fail("%s: %s", e->key_file, strerror(-r)) : 0;
}

/* Standard output may be JSON. Only a terminal gets a `key`, so that no log has it. */
static void print_sheet(const struct mirror_encrypted *e, const char *key)
{
    char why[VS_WHY_BYTES], name[CLI_QUOTED_BYTES];
    struct s3_place place;
    const bool is_bucket =
        mirror_is_in_bucket(e->name) && s3_place_parse(e->place, &place, why) == 0;

    fprintf(stderr, "Recovery sheet. Keep it away from this machine: without the key, nobody can "
                    "read the backup.\n\n");
    if (key != NULL)
        fprintf(stderr, "  key          %s\n", key);
    else
        fprintf(stderr, "  key          keep a copy of %s\n", e->key_file);
    if (is_bucket)
        fprintf(stderr, "  credentials  keep a copy of %s, or the login that can make new ones\n",
                place.keys[0] != '\0' ? place.keys : "the access keys");
    fprintf(stderr, "\nTo restore, set up a new library, and run as root:\n");
    fprintf(stderr, "  vstackfs mirror --restore %s /mnt/videos", cli_quote(e->name, name));
    if (is_bucket)
        fprintf(stderr, " --endpoint %s --region %s --credentials CREDENTIALS", place.origin,
                place.region);
    fprintf(stderr, "%s\n\n", key != NULL ? "" : " --key-file KEY");
}

static void generate_key(char ret[KEY_TEXT_BYTES])
{
    for (unsigned i = 0; i < KEY_GROUPS; i++) {
        uint8_t group[2];

        vs_rand_system(group, sizeof(group));
        vs_hex(group, sizeof(group), ret);
        ret += 2 * sizeof(group);
        *ret++ = i + 1 < KEY_GROUPS ? '-' : '\0';
    }
}

static bool is_typed_back(const char *key)
{
    char typed[KEY_TEXT_BYTES];
    bool matches = false;

    for (unsigned i = 0; !matches && i < ATTEMPTS_MAX; i++) {
        if (secret_input("Type the key from your sheet: ", typed, sizeof(typed)) < 0)
            break;
        matches = strcmp(typed, key) == 0;
        if (!matches)
            (void)cli_fail("that is not the key; check your sheet");
    }
    explicit_bzero(typed, sizeof(typed));
    return matches;
}

/* An earlier attempt may have created the library with its key, so that one stays. */
static int make_key(struct mirror_encrypted *e)
{
    VS_AUTO_FREE char *earlier = NULL;
    char key[KEY_TEXT_BYTES];
    size_t len = 0;
    const int r = text_file_load(e->key_file, sizeof(key) - 1, &earlier, &len);
    int code;

    if (r < 0 && r != -ENOENT)
        return cli_fail("%s: %s", e->key_file, strerror(-r));
    if (r == 0) {
        memcpy(key, earlier, len + 1);
        explicit_bzero(earlier, len);
    } else {
        generate_key(key);
        e->has_made_key = true;
    }
    print_sheet(e, key);
    code = is_typed_back(key) ? save_key(e, key) : cli_fail("nothing was copied");
    explicit_bzero(key, sizeof(key));
    return code;
}

static int ask_for_key(struct mirror_encrypted *e)
{
    char key[KEY_TEXT_BYTES];
    int code;

    e->has_typed_key = true;
    if (secret_input("Key from the recovery sheet: ", key, sizeof(key)) < 0)
        return cli_fail("no key was typed");
    code = save_key(e, key);
    explicit_bzero(key, sizeof(key));
    return code;
}

static int use_key_file(struct mirror_encrypted *e, const char *path, bool is_new)
{
    VS_AUTO_FREE char *real = realpath(path, NULL);
    char mount[CLI_PATH_BYTES];
    struct stat st;

    if (real == NULL || stat(real, &st) < 0 || !S_ISREG(st.st_mode))
        return cli_fail("%s: the key must be in a regular file, which each run reads", path);
    if (is_new && cli_mount_of(real, mount))
        return cli_fail("%s: this key would be lost with the library; move it out of %s", path,
                        mount);
    snprintf(e->key_file, sizeof(e->key_file), "%s", real);
    if (is_new)
        print_sheet(e, NULL);
    return 0;
}

int mirror_encrypted_find_key(struct mirror_encrypted *e, bool is_new)
{
    if (e->args->key_file != NULL)
        return use_key_file(e, e->args->key_file, is_new);
    own_key_path(e, e->key_file);
    if (e->is_known && access(e->key_file, F_OK) == 0)
        return 0;
    if (cli_can_ask())
        return is_new ? make_key(e) : ask_for_key(e);
    if (is_new)
        return cli_fail("%s: a new backup needs a key. On a terminal, this command makes one; a "
                        "script gives --key-file FILE",
                        e->name);
    return cli_fail("%s: its key is not on this machine; give --key-file FILE, or run this on a "
                    "terminal",
                    e->name);
}

int mirror_encrypted_settle_key(const struct mirror_encrypted *e, bool has_worked)
{
    char own[MIRROR_ENCRYPTED_PATH_BYTES];
    VS_AUTO_FREE char *present = NULL;
    struct stat st;

    own_key_path(e, own);
    if (!has_worked && e->has_typed_key)
        (void)unlink(own);
    if (!has_worked || e->args->key_file == NULL)
        return 0;
    if (e->is_known && lstat(own, &st) == 0 && S_ISREG(st.st_mode))
        return 0;
    present = realpath(own, NULL);
    if (present != NULL && strcmp(present, e->key_file) == 0)
        return 0;
    if ((unlink(own) < 0 && errno != ENOENT) || symlink(e->key_file, own) < 0)
        return cli_fail("%s: %s", own, strerror(errno));
    return 0;
}

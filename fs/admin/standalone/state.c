/* state: what setup knows when it starts, and what it remembers in setup.conf. */
#include "common/base/cleanup.h"
#include "fs/admin/disks/erase.h"
#include "fs/admin/standalone/impl.h"
#include <stdio.h>
#include <string.h>

#define PATH_LETTERS      CLUSTER_ID_LETTERS "/._+-"
#define MIRROR_HOUR_USUAL "2"
#define HOURS_PER_DAY     24

static void read_setting(const char *conf, const char *key, const char *usual, char *ret,
                         size_t cap)
{
    char value[UNIT_VALUE_BYTES];

    snprintf(ret, cap, "%.*s", (int)cap - 1, unit_setting(conf, key, value) ? value : usual);
}

static void load_answers(struct answers *a)
{
    char conf[MACHINE_PATH_BYTES], hour[STANDALONE_WORD_BYTES];

    machine_config_path(conf, "setup.conf");
    read_setting(conf, "USER", "", a->user, sizeof(a->user));
    read_setting(conf, "SHARE", "", a->share, sizeof(a->share));
    read_setting(conf, "SCHEME", "", a->scheme, sizeof(a->scheme));
    read_setting(conf, "MIRROR", "", a->mirror, sizeof(a->mirror));
    read_setting(conf, "PENDING", "", a->pending, sizeof(a->pending));
    read_setting(conf, "MIRROR_HOUR", MIRROR_HOUR_USUAL, hour, sizeof(hour));
    a->mirror_hour = (unsigned)(strtoul(hour, NULL, 10) % HOURS_PER_DAY);
}

int standalone_save_answers(struct standalone *s)
{
    const struct answers *a = &s->answers;
    char conf[MACHINE_PATH_BYTES], hour[STANDALONE_WORD_BYTES];
    const char *const pairs[] = { "USER",    a->user,    "SHARE",   a->share,      "SCHEME",
                                  a->scheme, "MIRROR",   a->mirror, "MIRROR_HOUR", hour,
                                  "PENDING", a->pending, NULL };

    snprintf(hour, sizeof(hour), "%u", a->mirror_hour);
    return unit_set(machine_config_path(conf, "setup.conf"), pairs, s->why);
}

bool standalone_data_has(const struct standalone *s, const char *name)
{
    char path[MACHINE_PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", s->data, name);
    return access(path, F_OK) == 0;
}

struct standalone *standalone_new(const struct cli_args *a)
{
    const char *mountpoint = a->rest_count > 0 ? a->rest[0] : a->mount;
    VS_AUTO_FREE struct standalone *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return NULL;
    s->disks = calloc(1, sizeof(*s->disks));
    if (s->disks == NULL)
        return NULL;
    s->args = a;
    if (gethostname(s->host, sizeof(s->host) - 1) < 0)
        snprintf(s->host, sizeof(s->host), "localhost");
    machine_config_path(s->mount_conf, "mount.conf");
    read_setting(s->mount_conf, "DATA", "/var/lib/vstack", s->data, sizeof(s->data));
    read_setting(s->mount_conf, "MOUNTPOINT", "/mnt/videos", s->mountpoint, sizeof(s->mountpoint));
    if (a->data != NULL)
        snprintf(s->data, sizeof(s->data), "%s", a->data);
    if (mountpoint != NULL)
        snprintf(s->mountpoint, sizeof(s->mountpoint), "%s", mountpoint);
    s->has_unfinished_creation = standalone_data_has(s, "setup");
    s->has_library = standalone_data_has(s, "meta/acceptor") && !s->has_unfinished_creation;
    load_answers(&s->answers);
    s->had_mirror = s->answers.mirror[0] != '\0';
    former_load(s);
    return vs_take(&s);
}

void standalone_free(struct standalone *s)
{
    if (s == NULL)
        return;
    explicit_bzero(&s->secrets, sizeof(s->secrets));
    vs_json_free(s->former);
    while (s->backup.count > 0)
        free(s->backup.folders[--s->backup.count].name);
    free(s->backup.folders);
    disk_erasures_close(s->disks);
    free(s->disks);
    free(s);
}

int standalone_check_path(struct standalone *s, const char *path)
{
    const size_t len = strspn(path, PATH_LETTERS);

    if (path[0] == '/' && path[len] == '\0' && len < DISK_PATH_BYTES - 1)
        return 0;
    return standalone_fail(s,
                           "setup needs an absolute path of letters, digits and . _ + -, not "
                           "'%.300s'",
                           path);
}

bool standalone_has_word(const char *words, const char *word)
{
    while (*words != '\0') {
        const size_t len = strcspn(words, " ");

        if (len == strlen(word) && strncmp(words, word, len) == 0)
            return true;
        words += len + (words[len] == ' ');
    }
    return false;
}

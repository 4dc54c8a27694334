/* step_offsite: the nightly mirror in a bucket, as the instance "offsite" of the packaged timer.
 * Its settings file is the only record of the answer. An ended mirror keeps its objects. */
#include "common/base/cleanup.h"
#include "common/os/child.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include "fs/admin/standalone/impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OFFSITE_SERVICE "vstack-mirror@offsite"
#define OFFSITE_TIMER   OFFSITE_SERVICE ".timer"
#define OFFSITE_CONF    "mirror-offsite.conf"
#define BUCKET_LETTERS  CLUSTER_ID_LETTERS "/._+-:"
#define WORDS_MAX       16

static bool is_ended(const struct standalone *s)
{
    return strcmp(s->args->offsite, ANSWER_NONE) == 0;
}

static bool find_present_bucket(char ret[UNIT_VALUE_BYTES])
{
    char conf[MACHINE_PATH_BYTES], why[VS_WHY_BYTES];

    return unit_setting(machine_config_path(conf, OFFSITE_CONF), "DEST", ret) &&
           unit_control("is-enabled", NULL, OFFSITE_TIMER, why) == 0;
}

int offsite_check_answer(struct standalone *s)
{
    const char *bucket = s->args->offsite;

    if (bucket == NULL || is_ended(s))
        return 0;
    if (!mirror_is_in_bucket(bucket) || bucket[strspn(bucket, BUCKET_LETTERS)] != '\0')
        return standalone_fail(
            s, "--offsite needs s3://BUCKET/PREFIX, of letters, digits and . _ + -");
    return 0;
}

static bool offsite_differs(const struct standalone *s)
{
    char present[UNIT_VALUE_BYTES], wanted[S3_PLACE_BYTES];

    if (s->args->offsite == NULL)
        return false;
    if (!find_present_bucket(present))
        return !is_ended(s);
    return is_ended(s) || strcmp(present, mirror_bucket_name(s->args->offsite, wanted)) != 0;
}

static void offsite_print_plan(const struct standalone *s)
{
    char present[UNIT_VALUE_BYTES];

    if (s->args->offsite == NULL)
        return;
    if (!is_ended(s))
        standalone_print_line("offsite", "encrypted, to %s, every night", s->args->offsite);
    if (find_present_bucket(present))
        standalone_print_line("offsite", "%s is no longer updated; its objects stay", present);
}

static unsigned add_option(const char **argv, unsigned count, const char *name, const char *value)
{
    if (value == NULL)
        return count;
    argv[count++] = name;
    argv[count++] = value;
    return count;
}

/* It has the terminal, for the recovery sheet and the key. */
static int prepare_bucket(struct standalone *s, const char *bucket)
{
    VS_AUTO_FREE char *self = realpath("/proc/self/exe", NULL);
    const char *argv[WORDS_MAX] = { "vstackfs", "mirror", "--prepare", s->mountpoint, bucket };
    const struct vs_spawn spawn = { .program = self, .argv = argv, .env = environ };
    char key_file[DISK_PATH_BYTES];
    unsigned count = 5;
    pid_t pid;

    count = add_option(argv, count, "--endpoint", s->args->bucket.endpoint);
    count = add_option(argv, count, "--credentials", s->args->bucket.keys);
    count = add_option(argv, count, "--region", s->args->bucket.region);
    if (library_find_key_file(s, key_file))
        (void)add_option(argv, count, "--key-file", key_file);
    if (self == NULL || vs_child_spawn(&spawn, &pid) < 0 || vs_child_wait(pid) != 0)
        return standalone_fail(s,
                               "it was not set up. The options that the message names are those "
                               "of: vstackfs mirror --prepare %s %s",
                               s->mountpoint, bucket);
    return 0;
}

static int end_present_mirror(struct standalone *s)
{
    char present[UNIT_VALUE_BYTES];

    if (!find_present_bucket(present))
        return 0;
    if (unit_control("disable", "--now", OFFSITE_TIMER, s->why) < 0 ||
        unit_control("stop", NULL, OFFSITE_SERVICE, s->why) < 0)
        return -EIO;
    (void)standalone_run(s, "vstackfs", "mirror", "--forget", "--", s->mountpoint, present);
    return 0;
}

static int offsite_apply(struct standalone *s)
{
    char bucket[S3_PLACE_BYTES], conf[MACHINE_PATH_BYTES];
    const char *const pairs[] = { "SOURCE", s->mountpoint, "DEST", bucket, NULL };

    if (!offsite_differs(s)) {
        s->outcome =
            s->args->offsite == NULL ? "left as it was; to change it, give --offsite" : NULL;
        return 0;
    }
    s->outcome = "no longer runs";
    if (is_ended(s))
        return end_present_mirror(s);
    if (prepare_bucket(s, mirror_bucket_name(s->args->offsite, bucket)) < 0 ||
        end_present_mirror(s) < 0)
        return -EIO;
    if (unit_set(machine_config_path(conf, OFFSITE_CONF), pairs, s->why) < 0 ||
        unit_control("enable", "--now", OFFSITE_TIMER, s->why) < 0)
        return -EIO;
    s->outcome = "the upload has begun; for its duration, see: journalctl -u " OFFSITE_SERVICE;
    return unit_control("start", "--no-block", OFFSITE_SERVICE, s->why);
}

const struct step step_offsite = { .name = "offsite",
                                   .differs = offsite_differs,
                                   .print_plan = offsite_print_plan,
                                   .apply = offsite_apply };

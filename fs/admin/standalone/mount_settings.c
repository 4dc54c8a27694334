/* mount_settings: mount.conf is the user's file. Setup appends each of its options once, and lists
 * it in SETUP_ADDED, so an option that the user changes or removes stays that way.
 *
 * The options name no disks, because the library records them. With --existing, the unit can never
 * create a library on the system disk. */
#include "fs/admin/host/unit_options.h"
#include "fs/admin/standalone/impl.h"
#include "fs/admin/standalone/read_cache.h"
#include <stdio.h>
#include <string.h>

#define ADDED_KEY "SETUP_ADDED"

struct settings {
    char options[2 * UNIT_VALUE_BYTES], added[2 * UNIT_VALUE_BYTES];
    bool has_additions;
};

static void options_read(const struct standalone *s, char ret[UNIT_VALUE_BYTES])
{
    if (!unit_setting(s->mount_conf, "OPTIONS", ret) || ret[0] == '\0')
        memcpy(ret, s->former_options, UNIT_VALUE_BYTES);
}

static void added_read(const struct standalone *s, char ret[UNIT_VALUE_BYTES])
{
    if (!unit_setting(s->mount_conf, ADDED_KEY, ret))
        memcpy(ret, s->former_added, UNIT_VALUE_BYTES);
}

bool mount_option_find(const struct standalone *s, const char *name, char *ret_value)
{
    char options[UNIT_VALUE_BYTES];

    options_read(s, options);
    return unit_options_find(options, name, ret_value, DISK_PATH_BYTES);
}

bool mount_option_was_added(const struct standalone *s, const char *name)
{
    char added[UNIT_VALUE_BYTES];

    added_read(s, added);
    return standalone_has_word(added, name);
}

bool mount_option_is_due(const struct standalone *s, const char *name)
{
    return !mount_option_find(s, name, NULL) && !mount_option_was_added(s, name);
}

static void append_word(char words[2 * UNIT_VALUE_BYTES], const char *prefix, const char *word)
{
    const size_t len = strlen(words);

    snprintf(words + len, (size_t)2 * UNIT_VALUE_BYTES - len, "%s%s%s", len > 0 ? " " : "", prefix,
             word);
}

static void append_option(struct settings *wanted, const char *name, const char *value)
{
    append_word(wanted->options, "--", name);
    if (value != NULL)
        append_word(wanted->options, "", value);
    if (!standalone_has_word(wanted->added, name))
        append_word(wanted->added, "", name);
    wanted->has_additions = true;
}

static bool setting_differs(const struct standalone *s, const char *key, const char *wanted)
{
    char value[UNIT_VALUE_BYTES];

    return !unit_setting(s->mount_conf, key, value) || strcmp(value, wanted) != 0;
}

static void append_read_cache(const struct standalone *s, struct settings *wanted)
{
    const unsigned gib = mount_option_is_due(s, "cache-dir") ? read_cache_choose_gib(s) : 0;
    char value[DISK_PATH_BYTES + sizeof("/" READ_CACHE_NAME)];

    if (gib == 0)
        return;
    snprintf(value, sizeof(value), "%s/" READ_CACHE_NAME, s->data);
    append_option(wanted, "cache-dir", value);
    snprintf(value, sizeof(value), "%uG", gib);
    if (mount_option_is_due(s, "cache-size"))
        append_option(wanted, "cache-size", value);
}

static void compose(const struct standalone *s, struct settings *ret)
{
    char value[MACHINE_PATH_BYTES];

    options_read(s, ret->options);
    added_read(s, ret->added);
    ret->has_additions = ret->options[0] != '\0' && setting_differs(s, "OPTIONS", ret->options);
    if (mount_option_is_due(s, "existing"))
        append_option(ret, "existing", NULL);
    if (s->key_file[0] != '\0' && !mount_option_find(s, "key-file", NULL))
        append_option(ret, "key-file", s->key_file);
    if (!alerts_are_customized(s) && mount_option_is_due(s, "alert-url-file"))
        append_option(ret, "alert-url-file", alerts_url_file(value));
    append_read_cache(s, ret);
    if (s->page_port == 0 || !mount_option_is_due(s, "web"))
        return;
    snprintf(value, sizeof(value), PAGE_ANY_ADDRESS ":%u", s->page_port);
    append_option(ret, "web", value);
    if (mount_option_is_due(s, "web-tls"))
        append_option(ret, "web-tls", machine_config_path(value, "page"));
    if (mount_option_is_due(s, "web-users"))
        append_option(ret, "web-users", machine_config_path(value, "web-users"));
}

bool mount_settings_differ(const struct standalone *s)
{
    struct settings wanted;

    compose(s, &wanted);
    return wanted.has_additions || setting_differs(s, "DATA", s->data) ||
           setting_differs(s, "MOUNTPOINT", s->mountpoint);
}

void mount_settings_print_kept(const struct standalone *s)
{
    char added[UNIT_VALUE_BYTES], *rest = added;
    const char *name;

    (void)unit_setting(s->mount_conf, ADDED_KEY, added);
    while ((name = strtok_r(NULL, " ", &rest)) != NULL)
        if (!mount_option_find(s, name, NULL))
            standalone_print_line("kept", "%s without --%s, which you have removed", s->mount_conf,
                                  name);
}

int mount_settings_save(struct standalone *s)
{
    struct settings wanted;
    const char *const pairs[] = { "DATA",         s->data,   "MOUNTPOINT", s->mountpoint, "OPTIONS",
                                  wanted.options, ADDED_KEY, wanted.added, NULL };

    if (!mount_settings_differ(s))
        return 0;
    compose(s, &wanted);
    /* A value of this length was truncated when it was read. */
    if (strlen(wanted.options) >= UNIT_VALUE_BYTES - 1)
        return standalone_fail(s,
                               "OPTIONS in %s is too long; remove its --disk options, because "
                               "the library records its disks",
                               s->mount_conf);
    return unit_set(s->mount_conf, pairs, s->why);
}

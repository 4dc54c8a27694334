/* settings_check: other keys than the unit's own are allowed, because they are the program's
 * environment. */
#include "fs/admin/host/settings_check.h"
#include "common/os/conf.h"
#include "common/text/edited_file.h"
#include "fs/admin/host/env_file.h"
#include "fs/admin/host/units.h"
#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#define SENTENCE_BYTES 512

struct check {
    const char *path, *text;
    settings_mistake_fn *fn;
    void *arg;
    unsigned mistake_count;
};

static void report_mistake(struct check *c, const struct env_entry *entry, const char *what,
                           const char *remedy)
{
    char mistake[VS_WHY_BYTES];

    vs_why_printf(mistake, "%s:%u: %s", c->path, entry->line, what);
    c->fn(c->arg, mistake, remedy);
    c->mistake_count++;
}

/* Return the first line that sets this key. */
static unsigned first_line_of(const char *text, const char *key)
{
    struct env_reader reader = { .rest = text };
    struct env_entry entry;

    while (env_file_next(&reader, &entry))
        if (strcmp(entry.key, key) == 0)
            return entry.line;
    return 0;
}

/* Return the keys that the unit of this file uses, and then NULL. */
static const char *const *keys_of(const char *path)
{
    static const char *const mount[] = { "DATA", "MOUNTPOINT", "OPTIONS", NULL };
    static const char *const mirror[] = { "SOURCE", "DEST", "OPTIONS", NULL };
    static const char *const daemon[] = { "DATA", "LISTEN", "OPTIONS", "EXTRA_OPTIONS", NULL };

    if (fnmatch("mirror-*", basename(path), 0) == 0)
        return mirror;
    if (fnmatch("node-*", basename(path), 0) == 0 || fnmatch("meta-*", basename(path), 0) == 0)
        return daemon;
    return mount;
}

/* Return the key of the unit that this one is a misspelling of, or NULL. */
static const char *intended_key(const char *path, const char *key)
{
    for (const char *const *known = keys_of(path); *known != NULL; known++) {
        const bool is_similar = strcasecmp(key, *known) == 0 || vs_conf_typos(key, *known) == 1;

        if (is_similar && strcmp(key, *known) != 0)
            return *known;
    }
    return NULL;
}

static void check_setting(struct check *c, const struct env_entry *entry)
{
    const unsigned first_line = first_line_of(c->text, entry->key);
    const char *intended = intended_key(c->path, entry->key);
    char what[SENTENCE_BYTES];

    if (first_line != entry->line) {
        snprintf(what, sizeof(what), "%s is set again, so line %u has no effect", entry->key,
                 first_line);
        report_mistake(c, entry, what, "merge the two lines into one");
    }
    if (intended != NULL) {
        snprintf(what, sizeof(what), "%s has no effect; the setting is %s", entry->key, intended);
        report_mistake(c, entry, what, "correct its name");
    }
    if (entry->has_trailing_comment) {
        snprintf(what, sizeof(what), "the comment becomes part of %s", entry->key);
        report_mistake(c, entry, what,
                       "move it above the setting; if it is no comment, put the value in quotes");
    }
    if (entry->has_open_quote) {
        snprintf(what, sizeof(what), "the rest of the file becomes part of %s", entry->key);
        report_mistake(c, entry, what, "close the quote");
    }
}

static bool is_continued_comment(const struct env_entry *entry)
{
    return entry->kind == ENV_COMMENT && entry->text_len > 0 &&
           entry->text[entry->text_len - 1] == '\\';
}

unsigned settings_check(const char *path, settings_mistake_fn *fn, void *arg)
{
    struct check c = { .path = path, .fn = fn, .arg = arg };
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    bool continues_comment = false;
    struct env_reader reader;
    struct env_entry entry;
    char why[VS_WHY_BYTES];
    const int r = edited_file_load(&f, path, UNIT_CONF_BYTES_MAX, why);

    if (r == -EINVAL)
        fn(arg, why, "until then, systemd cannot read the settings");
    if (r < 0)
        return r == -EINVAL ? 1 : 0;
    c.text = f.text;
    reader = (struct env_reader){ .rest = f.text };
    while (env_file_next(&reader, &entry)) {
        if (entry.kind == ENV_STRAY && entry.text == f.text && f.rest != f.text)
            report_mistake(&c, &entry, "this line has no effect, because of a byte order mark",
                           "save the file as UTF-8 without one, or begin it with a comment");
        else if (entry.kind == ENV_STRAY)
            report_mistake(&c, &entry, "this line has no effect, because it is not NAME=VALUE",
                           "to continue the previous line, end that with a backslash");
        else if (entry.kind == ENV_SETTING && continues_comment)
            report_mistake(&c, &entry, "before version 254, systemd takes this line for a comment",
                           "remove the backslash from the end of the previous line");
        else if (entry.kind == ENV_SETTING)
            check_setting(&c, &entry);
        continues_comment = is_continued_comment(&entry);
    }
    return c.mistake_count;
}

void settings_check_all(settings_mistake_fn *fn, void *arg)
{
    static const char *const names[] = { "mount.conf", "mirror-*.conf", "node-*.conf",
                                         "meta-*.conf" };
    char pattern[MACHINE_PATH_BYTES];

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        glob_t files = { 0 };

        (void)glob(machine_config_path(pattern, "%s", names[i]), 0, NULL, &files);
        for (size_t k = 0; k < files.gl_pathc; k++)
            (void)settings_check(files.gl_pathv[k], fn, arg);
        globfree(&files);
    }
}

static void print_mistake(void *arg, const char *mistake, const char *remedy)
{
    (void)arg;
    fprintf(stderr, "%s; %s\n", mistake, remedy);
}

int settings_check_main(const char *path)
{
    return settings_check(path, print_mistake, NULL) > 0;
}

/* units: edits settings files, and runs systemctl and journalctl. */
#include "fs/admin/host/units.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/text_file.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/unit_options.h"
#include "fs/mount/start/path.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define OUTPUT_BYTES 16384
#define DROP_IN      "[Service]\nProtectHome=tmpfs\nBindPaths=\"-"
#define PARENTS_MAX  32
#define STATE_KEY    "STARTED_FOR"

/* ---- settings ---- */

static const char *next_line(const char *line)
{
    const char *end = strchrnul(line, '\n');

    return *end == '\n' ? end + 1 : end;
}

bool unit_setting(const char *conf, const char *key, char ret[UNIT_VALUE_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    struct env_entry entry;
    bool is_set = false;
    size_t len;

    ret[0] = '\0';
    if (text_file_load(conf, UNIT_CONF_BYTES_MAX, &text, &len) < 0)
        return false;
    for (struct env_reader reader = { .rest = text }; env_file_next(&reader, &entry);) {
        if (strcmp(entry.key, key) != 0)
            continue;
        snprintf(ret, UNIT_VALUE_BYTES, "%s", entry.value);
        is_set = true;
    }
    return is_set;
}

static void print_setting(FILE *f, const char *key, const char *value)
{
    fprintf(f, "%s=\"", key);
    for (; *value != '\0'; value++) {
        if (strchr("\"\\`$", *value) != NULL)
            fputc('\\', f);
        fputc(*value, f);
    }
    fputs("\"\n", f);
}

/* Return `text` with the key set, on the heap; NULL if out of memory. */
static char *with_setting(const char *text, const char *key, const char *value)
{
    struct env_entry entry;
    char *result = NULL;
    bool is_set = false;
    size_t len;
    FILE *f = open_memstream(&result, &len);

    if (f == NULL)
        return NULL;
    for (struct env_reader reader = { .rest = text }; env_file_next(&reader, &entry);) {
        if (strcmp(entry.key, key) != 0)
            fprintf(f, "%.*s\n", (int)entry.text_len, entry.text);
        else if (!is_set)
            print_setting(f, key, value);
        is_set = is_set || strcmp(entry.key, key) == 0;
    }
    if (!is_set)
        print_setting(f, key, value);
    if (fclose(f) == 0)
        return result;
    free(result);
    return NULL;
}

int unit_set(const char *conf, const char *const pairs[], char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    struct stat st = { .st_mode = 0644 };
    size_t len;
    int r = text_file_load(conf, UNIT_CONF_BYTES_MAX, &text, &len);

    if (r == -ENOENT)
        text = strdup("");
    else if (r < 0 || stat(conf, &st) < 0)
        return vs_explain(-EIO, why, "cannot read %s: %s", conf, vs_err_text(r < 0 ? r : -errno));
    for (unsigned i = 0; text != NULL && pairs[i] != NULL; i += 2) {
        VS_AUTO_FREE char *before = text;

        text = with_setting(before, pairs[i], pairs[i + 1]);
    }
    return machine_save_text(conf, text, st.st_mode & 0777, why);
}

/* ---- systemctl ---- */

/* `output` gets what the program printed, or why it failed. */
static int run(const char *const argv[], char output[OUTPUT_BYTES])
{
    VS_AUTO_FREE char *printed = NULL;
    const int r = program_run(argv, NULL, &printed, output);

    if (printed != NULL)
        snprintf(output, OUTPUT_BYTES, "%s", printed);
    return r;
}

int unit_reload_all(char why[VS_WHY_BYTES])
{
    return program_run(PROGRAM_ARGV("systemctl", "daemon-reload"), NULL, NULL, why);
}

int unit_control(const char *verb, const char *flag, const char *unit, char why[VS_WHY_BYTES])
{
    const char *const argv[] = { "systemctl", verb, flag != NULL ? flag : "--quiet", unit, NULL };
    char output[OUTPUT_BYTES];
    int r = run(argv, output);

    return r < 0 ? vs_explain(r, why, "cannot %s %s: %.600s", verb, unit, output) : 0;
}

bool unit_last_error(const char *unit, char ret[VS_WHY_BYTES])
{
    char match[UNIT_NAME_BYTES + 32], output[OUTPUT_BYTES];
    const char *const argv[] = { "journalctl",   "--quiet", "--lines=1", "--priority=err",
                                 "--output=cat", match,     NULL };

    snprintf(match, sizeof(match), "_SYSTEMD_UNIT=%s.service", unit);
    if (run(argv, output) < 0 || output[0] == '\0')
        return false;
    vs_why_printf(ret, "%.700s", output);
    return true;
}

int unit_start(const char *unit, char why[VS_WHY_BYTES])
{
    char error[VS_WHY_BYTES];
    int r = unit_control("enable", NULL, unit, why); /* Removing the package disables it. */

    if (r < 0)
        return r;
    r = unit_control("start", NULL, unit, why);
    if (r < 0 && unit_last_error(unit, error))
        vs_why_printf(why, "%s did not start: %.700s (journalctl -u %s)", unit, error, unit);
    return r;
}

bool unit_property_has(const char *unit, const char *property, const char *word)
{
    const char *const argv[] = { "systemctl", "show", "-P", property, unit, NULL };
    char output[OUTPUT_BYTES], *rest = NULL;

    if (run(argv, output) < 0)
        return false;
    for (char *w = strtok_r(output, " ", &rest); w != NULL; w = strtok_r(NULL, " ", &rest))
        if (strcmp(w, word) == 0)
            return true;
    return false;
}

bool unit_mentions(const char *unit, const char *text)
{
    const char *const argv[] = { "systemctl", "cat", "--quiet", unit, NULL };
    char output[OUTPUT_BYTES];

    return run(argv, output) == 0 && strstr(output, text) != NULL;
}

bool unit_was_started(const char *unit, const char *data)
{
    VS_AUTO_FREE char *text = NULL;
    char record[MACHINE_PATH_BYTES];
    size_t len;

    snprintf(record, sizeof(record), "/var/lib/vstack-units/%s.service", unit);
    if (text_file_load(record, UNIT_CONF_BYTES_MAX, &text, &len) < 0)
        return false;
    for (const char *line = text; *line != '\0'; line = next_line(line))
        if (strcspn(line, "\n") == strlen(data) && strncmp(line, data, strlen(data)) == 0)
            return true;
    return false;
}

bool unit_mounts_cluster(void)
{
    char given[MACHINE_PATH_BYTES], cluster[MACHINE_PATH_BYTES];

    return unit_has_option("cluster", given, sizeof(given)) &&
           strcmp(given, machine_config_path(cluster, "cluster.json")) == 0;
}

int unit_check_mounted(const char *path, char why[VS_WHY_BYTES])
{
    enum { FIXED_ARGS = 3 };
    const char *argv[FIXED_ARGS + PARENTS_MAX + 1] = { "systemctl", "show",
                                                       "--property=LoadState,ActiveState" };
    char parents[PARENTS_MAX][CLUSTER_DATA_BYTES], output[OUTPUT_BYTES], *unit = output;
    unsigned count = 0;
    int r;

    for (const char *end = path; *end != '\0' && count < PARENTS_MAX; count++) {
        end = strchrnul(end + 1, '/');
        snprintf(parents[count], sizeof(parents[count]), "%.*s", (int)(end - path), path);
        argv[FIXED_ARGS + count] = parents[count];
    }
    r = run(argv, output);
    if (r < 0)
        return vs_explain(r, why, "cannot ask systemd for the disk of %.300s: %.600s", path,
                          output);
    for (unsigned i = 0; i < count && unit != NULL; i++) {
        char *next = strstr(unit, "\n\n"); /* An empty line separates the units. */

        if (next != NULL)
            *next++ = '\0';
        if (strstr(unit, "LoadState=loaded") != NULL && strstr(unit, "ActiveState=active") == NULL)
            return vs_explain(-ENODEV, why,
                              "cannot use %.300s: the disk that belongs on %.300s is not mounted; "
                              "mount it, or remove it from /etc/fstab",
                              path, parents[i]);
        unit = next;
    }
    return 0;
}

/* systemctl does not sync the link that enables a unit. */
static void sync_enabled_units(void)
{
    char path[MACHINE_PATH_BYTES];
    VS_AUTO_FD int fd = open(machine_config_path(path, UNIT_DIR "/multi-user.target.wants"),
                             O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0)
        (void)fsync(fd); /* Saving the settings reports a failed disk. */
}

int unit_activate(const char *unit, const char *conf, const char *state, char why[VS_WHY_BYTES])
{
    char recorded[UNIT_VALUE_BYTES];
    int r;

    if (unit_setting(conf, STATE_KEY, recorded) && strcmp(recorded, state) == 0)
        return 0;
    r = unit_control("enable", NULL, unit, why);
    if (r == 0)
        r = unit_control("restart", "--no-block", unit, why);
    if (r == 0)
        sync_enabled_units();
    return r < 0 ? r : unit_set(conf, (const char *const[]){ STATE_KEY, state, NULL }, why);
}

/* ---- directories that ProtectHome= and PrivateTmp= hide ---- */

bool unit_hides(const char *path)
{
    static const char *const hidden[] = { "/home/", "/root/", "/tmp/", "/var/tmp/" };

    for (unsigned i = 0; i < sizeof(hidden) / sizeof(hidden[0]); i++)
        if (strncmp(path, hidden[i], strlen(hidden[i])) == 0)
            return true;
    return false;
}

int unit_expose(const char *unit, const char *path, char why[VS_WHY_BYTES])
{
    char file[MACHINE_PATH_BYTES], text[2 * CLUSTER_DATA_BYTES + 64] = DROP_IN;
    char *slash, *end = text + strlen(text);

    machine_config_path(file, UNIT_DIR "/%s.service.d/data.conf", unit);
    if (path == NULL) {
        (void)unlink(file); /* Most units have none. */
        return 0;
    }
    for (size_t i = 0; path[i] != '\0' && i < CLUSTER_DATA_BYTES; i++) {
        if (path[i] == '%' || path[i] == ':')
            *end++ = path[i] == '%' ? '%' : '\\';
        *end++ = path[i];
    }
    memcpy(end, "\"\n", 3);
    slash = strrchr(file, '/');
    *slash = '\0';
    (void)data_path_make(file); /* Saving reports an error. */
    *slash = '/';
    return machine_save_text(file, text, 0644, why);
}

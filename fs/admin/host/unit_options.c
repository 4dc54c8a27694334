/* unit_options: see the header. */
#include "fs/admin/host/unit_options.h"
#include <stdio.h>
#include <string.h>

#define WORDS_MAX (UNIT_VALUE_BYTES / 2)

struct search {
    const char *name;
    bool is_found;
    const char *value;
};

int unit_options_each(char *text, char why[VS_WHY_BYTES], mount_option_fn *fn, void *arg)
{
    char *argv[WORDS_MAX], *word;
    int argc = 0;

    while ((word = env_value_next_word(&text)) != NULL) {
        if (argc == WORDS_MAX)
            return vs_explain(-EINVAL, why, "there are more than %d words", WORDS_MAX);
        argv[argc++] = word;
    }
    return mount_options_each(argc, argv, why, fn, arg);
}

int unit_options_read(char text[UNIT_VALUE_BYTES], char why[VS_WHY_BYTES], mount_option_fn *fn,
                      void *arg)
{
    char conf[MACHINE_PATH_BYTES], mistake[VS_WHY_BYTES];

    (void)unit_setting(machine_config_path(conf, "mount.conf"), "OPTIONS", text);
    if (unit_options_each(text, mistake, fn, arg) < 0)
        return vs_explain(-EINVAL, why, "correct OPTIONS in %.300s: %.400s", conf, mistake);
    return 0;
}

static void note_match(void *arg, const char *name, const char *value)
{
    struct search *search = arg;

    if (strncmp(name, "--", 2) != 0 || strcmp(name + 2, search->name) != 0)
        return;
    search->is_found = true;
    search->value = value != NULL ? value : "";
}

bool unit_options_find(const char *text, const char *name, char *ret_value, size_t value_bytes)
{
    char words[UNIT_VALUE_BYTES], why[VS_WHY_BYTES];
    struct search search = { .name = name };

    snprintf(words, sizeof(words), "%s", text);
    (void)unit_options_each(words, why, note_match, &search); /* The mount reports a mistake. */
    if (search.is_found && ret_value != NULL)
        snprintf(ret_value, value_bytes, "%s", search.value);
    return search.is_found;
}

bool unit_has_option(const char *name, char *ret_value, size_t value_bytes)
{
    char conf[MACHINE_PATH_BYTES], text[UNIT_VALUE_BYTES];

    (void)unit_setting(machine_config_path(conf, "mount.conf"), "OPTIONS", text);
    return unit_options_find(text, name, ret_value, value_bytes);
}

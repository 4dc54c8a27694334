/* disk_json: a member that is unknown is left out. */
#include "common/base/disk_json.h"
#include <string.h>

#define TEMPERATURE_C_MAX 200

void disk_label_copy(char *to, size_t cap, const char *text)
{
    size_t len = 0;

    text = text != NULL ? text + strspn(text, " \t\n") : "";
    for (; len + 1 < cap && text[len] != '\0' && text[len] != '\n'; len++) {
        const char c = text[len];

        to[len] = c;
        if (c < ' ' || c > '~' || c == '"' || c == '\\')
            to[len] = '?';
    }
    while (len > 0 && to[len - 1] == ' ')
        len--;
    to[len] = '\0';
}

static void set_if_known(struct vs_json *j, const char *key, const char *text)
{
    if (text[0] != '\0')
        vs_json_set_text(j, key, text);
}

void disk_condition_to_json(const struct disk_condition *c, struct vs_json *j)
{
    set_if_known(j, "device", c->device);
    set_if_known(j, "model", c->model);
    set_if_known(j, "serial", c->serial);
    set_if_known(j, "warning", c->warning);
    if (c->temperature_c > 0)
        vs_json_set_u64(j, "temperature_c", c->temperature_c);
    if (c->has_failed)
        vs_json_set_bool(j, "smart_failed", true);
    if (c->all_pass_smart || c->any_fails_smart)
        vs_json_set_bool(j, "smart_passed", !c->any_fails_smart);
}

void disk_condition_from_json(const struct vs_json *j, struct disk_condition *ret)
{
    uint64_t temperature_c = 0;

    *ret = (struct disk_condition){ .has_failed = false };
    disk_label_copy(ret->device, sizeof(ret->device), vs_json_get_text(j, "device"));
    disk_label_copy(ret->model, sizeof(ret->model), vs_json_get_text(j, "model"));
    disk_label_copy(ret->serial, sizeof(ret->serial), vs_json_get_text(j, "serial"));
    disk_label_copy(ret->warning, sizeof(ret->warning), vs_json_get_text(j, "warning"));
    (void)vs_json_get_u64(j, "temperature_c", &temperature_c);
    ret->temperature_c = temperature_c <= TEMPERATURE_C_MAX ? (unsigned)temperature_c : 0;
    (void)vs_json_get_bool(j, "smart_failed", &ret->has_failed);
    if (vs_json_get_bool(j, "smart_passed", &ret->all_pass_smart) == 0)
        ret->any_fails_smart = !ret->all_pass_smart;
}

void disk_condition_set_drive(const struct disk_condition *c, struct vs_json *message)
{
    struct vs_json *drive;

    if (c->device[0] == '\0' && c->warning[0] == '\0')
        return;
    drive = vs_json_object();
    disk_condition_to_json(c, drive);
    vs_json_set(message, "drive", drive);
}

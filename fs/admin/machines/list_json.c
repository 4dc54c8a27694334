/* list_json: validates, parses and prints the list of machines. */
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/utf8.h"
#include "fs/admin/machines/list.h"
#include "node/s3/place.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- validation ---- */

int machine_check_name(const char *name, char why[VS_WHY_BYTES])
{
    if (cluster_word_ok(name, MACHINE_NAME_BYTES - 1, CLUSTER_ID_LETTERS) && name[0] != '-')
        return 0;
    return vs_explain(-EINVAL, why,
                      "'%.60s' is not a valid machine name; use 1 to %d letters, digits, '.', '_' "
                      "or '-'",
                      name, MACHINE_NAME_BYTES - 1);
}

int machine_check_address(const char *address, char why[VS_WHY_BYTES])
{
    bool is_ipv6 = strchr(address, ':') != strrchr(address, ':');

    if (cluster_word_ok(address, MACHINE_ADDRESS_BYTES - 1,
                        is_ipv6 ? "0123456789abcdefABCDEF:." : CLUSTER_ID_LETTERS))
        return 0;
    return vs_explain(-EINVAL, why,
                      "'%.200s' is not a valid address; give a host name or an IP address, without "
                      "a port",
                      address);
}

/* Return whether the text is UTF-8 without control characters. */
static bool is_printable(const char *text)
{
    for (size_t left = strlen(text), n; left > 0; text += n, left -= n) {
        uint32_t code;

        n = vs_utf8_char((const uint8_t *)text, left, &code);
        if (n == 0 || code < ' ' || code == 0x7f)
            return false;
    }
    return true;
}

int machine_check_path(const char *path, char why[VS_WHY_BYTES])
{
    if ((path[0] == '/' || s3_place_is(path)) && strlen(path) < CLUSTER_DATA_BYTES &&
        strpbrk(path, "\"\\$`") == NULL && is_printable(path))
        return 0;
    return vs_explain(-EINVAL, why,
                      "'%.300s' cannot be used in the settings of a unit; give an absolute path of "
                      "at most %d bytes, without control characters or any of \" \\ $ `",
                      path, CLUSTER_DATA_BYTES - 1);
}

static int invalid(const char *subject, char *why)
{
    return vs_explain(-EINVAL, why, "the list of machines is invalid at %.63s", subject);
}

static int check_machine(const struct machine_list *l, const struct machine *m, char *why)
{
    if (machine_check_name(m->name, why) < 0 || machine_check_address(m->address, why) < 0)
        return -EINVAL;
    for (const struct machine *other = l->machines; other < m; other++)
        if (strcmp(other->name, m->name) == 0 || (m->replica != 0 && other->replica == m->replica))
            return invalid(m->name, why);
    return m->replica <= l->last_replica ? 0 : invalid(m->name, why);
}

static int check_disk(const struct machine_list *l, const struct machine_disk *d, char *why)
{
    if (!cluster_word_ok(d->id, CLUSTER_ID_BYTES - 1, CLUSTER_ID_LETTERS) ||
        machine_list_disk(l, d->id) != d || machine_list_find(l, d->machine) == NULL ||
        d->port < MACHINE_NODE_PORT_FIRST || d->port >= MACHINE_REPLICA_PORT ||
        !is_printable(d->error) ||
        (d->domain[0] != '\0' &&
         !cluster_word_ok(d->domain, CLUSTER_ID_BYTES - 1, CLUSTER_ID_LETTERS "/")))
        return invalid("a disk", why);
    return machine_check_path(d->path, why);
}

static int check_list(const struct machine_list *l, char *why)
{
    unsigned replicas = machine_list_replica_count(l);
    int r = replicas >= 1 && replicas <= CLUSTER_METAS_MAX ? 0 : invalid("the replicas", why);

    for (unsigned i = 0; r == 0 && i < l->machine_count; i++)
        r = check_machine(l, &l->machines[i], why);
    for (unsigned i = 0; r == 0 && i < l->disk_count; i++)
        r = check_disk(l, &l->disks[i], why);
    return r;
}

/* ---- parsing: a missing field is "" or 0, which validation rejects where one is required ---- */

static bool read_text(const struct vs_json *j, const char *key, char *to, size_t cap)
{
    const char *text = vs_json_get_text(j, key);

    return (size_t)snprintf(to, cap, "%s", text != NULL ? text : "") < cap;
}

static bool read_number(const struct vs_json *j, const char *key, unsigned *ret)
{
    uint64_t value = 0;
    int r = vs_json_get_u64(j, key, &value);

    *ret = (unsigned)value;
    return r != -EINVAL && value <= UINT16_MAX;
}

static bool read_machine(const struct vs_json *j, struct machine *m)
{
    const char *uuid = vs_json_get_text(j, "uuid");

    return read_text(j, "name", m->name, sizeof(m->name)) && uuid != NULL &&
           vs_id_from_text(uuid, &m->uuid) == 0 &&
           read_text(j, "address", m->address, sizeof(m->address)) &&
           read_number(j, "replica", &m->replica) && read_number(j, "replaces", &m->replaces) &&
           vs_json_get_bool(j, "pending", &m->is_pending) != -EINVAL;
}

static bool read_disk(const struct vs_json *j, struct machine_disk *d)
{
    return read_text(j, "id", d->id, sizeof(d->id)) &&
           read_text(j, "machine", d->machine, sizeof(d->machine)) &&
           read_text(j, "path", d->path, sizeof(d->path)) &&
           read_text(j, "domain", d->domain, sizeof(d->domain)) &&
           read_text(j, "error", d->error, sizeof(d->error)) && read_number(j, "port", &d->port);
}

static bool read_list(const struct vs_json *j, struct machine_list *l)
{
    const struct vs_json *machines = vs_json_get(j, "machines"), *disks = vs_json_get(j, "disks");
    bool ok = vs_json_get_u64(j, "revision", &l->revision) == 0 &&
              read_number(j, "last_replica", &l->last_replica) &&
              read_number(j, "last_disk", &l->last_disk) &&
              vs_json_count(machines) <= MACHINES_MAX && vs_json_count(disks) <= CLUSTER_NODES_MAX;

    for (const struct vs_json *e = vs_json_first(machines); ok && e != NULL; e = vs_json_next(e))
        ok = read_machine(e, &l->machines[l->machine_count++]);
    for (const struct vs_json *e = vs_json_first(disks); ok && e != NULL; e = vs_json_next(e))
        ok = read_disk(e, &l->disks[l->disk_count++]);
    return ok;
}

int machine_list_parse(struct machine_list *ret, const char *text, size_t len,
                       char why[VS_WHY_BYTES])
{
    struct vs_json *j = NULL;
    bool ok;

    memset(ret, 0, sizeof(*ret));
    ok = vs_json_parse(text, len, &j) == 0 && read_list(j, ret);
    vs_json_free(j);
    return ok ? check_list(ret, why) : invalid("its syntax", why);
}

/* ---- printing ---- */

static struct vs_json *machine_json(const struct machine *m)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "name", m->name);
    vs_json_set_id(j, "uuid", &m->uuid);
    vs_json_set_text(j, "address", m->address);
    if (m->replica != 0)
        vs_json_set_u64(j, "replica", m->replica);
    if (m->replaces != 0)
        vs_json_set_u64(j, "replaces", m->replaces);
    if (m->is_pending)
        vs_json_set_bool(j, "pending", true);
    return j;
}

static struct vs_json *disk_json(const struct machine_disk *d)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "id", d->id);
    vs_json_set_text(j, "machine", d->machine);
    vs_json_set_text(j, "path", d->path);
    vs_json_set_u64(j, "port", d->port);
    if (d->domain[0] != '\0')
        vs_json_set_text(j, "domain", d->domain);
    if (d->error[0] != '\0')
        vs_json_set_text(j, "error", d->error);
    return j;
}

int machine_list_print(const struct machine_list *l, char **ret, char why[VS_WHY_BYTES])
{
    struct vs_json *j, *machines, *disks;
    char *text;

    if (check_list(l, why) < 0)
        return -EINVAL;
    j = vs_json_object();
    machines = vs_json_array();
    disks = vs_json_array();
    vs_json_set_u64(j, "revision", l->revision);
    vs_json_set_u64(j, "last_replica", l->last_replica);
    vs_json_set_u64(j, "last_disk", l->last_disk);
    for (unsigned i = 0; i < l->machine_count; i++)
        vs_json_add(machines, machine_json(&l->machines[i]));
    for (unsigned i = 0; i < l->disk_count; i++)
        vs_json_add(disks, disk_json(&l->disks[i]));
    vs_json_set(j, "machines", machines);
    vs_json_set(j, "disks", disks);
    text = vs_json_print(j, true);
    vs_json_free(j);
    if (text == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    if (strlen(text) > MACHINE_LIST_BYTES_MAX) {
        free(text);
        return vs_explain(-EINVAL, why,
                          "the list of machines is full: its names and paths are limited to %d KiB",
                          MACHINE_LIST_BYTES_MAX / 1024);
    }
    *ret = text;
    return 0;
}

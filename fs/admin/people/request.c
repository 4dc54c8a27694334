/* request: see the header. */
#include "fs/admin/people/request.h"
#include "common/base/cleanup.h"
#include "fs/admin/people/impl.h"
#include "fs/mount/point/mount_unit.h"
#include <string.h>

static int parse_grants(const struct vs_json *grants, struct person_request *ret)
{
    if (!vs_json_is_array(grants) || vs_json_count(grants) > PERSON_FOLDERS_MAX)
        return -EINVAL;
    for (const struct vs_json *g = vs_json_first(grants); g != NULL; g = vs_json_next(g)) {
        const char *word = vs_json_get_text(g, "access");
        const unsigned i = ret->folder_count++;

        if (word == NULL || vs_json_get_u64(g, "inode", &ret->folders[i].inode) < 0)
            return -EINVAL;
        ret->folders[i].access = grant_access_parse(word);
        if (ret->folders[i].access == GRANT_NONE)
            return -EINVAL;
    }
    ret->revokes_others = true;
    return 0;
}

static int parse_request(const struct vs_json *j, const char *action, struct person_request *ret)
{
    *ret = (struct person_request){ .action = PERSON_CHANGE,
                                    .name = vs_json_get_text(j, "name"),
                                    .password = vs_json_get_text(j, "password"),
                                    .is_from_page = true };
    if (ret->name == NULL)
        return -EINVAL;
    if (strcmp(action, "password") == 0)
        return ret->password != NULL ? 0 : -EINVAL;
    if (strcmp(action, "remove") == 0) {
        ret->action = PERSON_REMOVE;
        return 0;
    }
    if (strcmp(action, "add") == 0)
        ret->action = PERSON_ADD;
    else if (strcmp(action, "change") != 0)
        return -EINVAL;
    return parse_grants(vs_json_get(j, "grants"), ret);
}

static int run_request(struct household *h, const char *mountpoint, const struct vs_json *j,
                       struct vs_json *result)
{
    const char *action = vs_json_get_text(j, "action");
    const bool only_lists = action != NULL && strcmp(action, "list") == 0;
    struct person_request request = { .name = NULL };
    char conf[MACHINE_PATH_BYTES];
    VS_AUTO_FD int lock = -1;

    if (geteuid() != 0 || access(machine_config_path(conf, "setup.conf"), F_OK) < 0 ||
        !mount_unit_has_mount(mountpoint))
        return only_lists ? 0 : household_fail(h, "people need a library from 'vstackfs setup'");
    if (!only_lists && (action == NULL || parse_request(j, action, &request) < 0))
        return household_fail(h, "the request is not valid");
    if (!only_lists) {
        lock = machine_lock(h->why);
        if (lock < 0)
            return lock;
    }
    if (household_open(h) < 0 || (!only_lists && person_apply(h, &request) < 0))
        return -EINVAL;
    household_describe(h, request.folder_count > 0 ? request.name : NULL, result);
    return 0;
}

int people_request_run(const char *mountpoint, const char *payload, struct vs_json *result,
                       char why[VS_WHY_BYTES])
{
    struct household h = { .grants.count = 0 };
    struct vs_json *j = NULL;
    int r;

    (void)vs_json_parse(payload, strlen(payload), &j); /* Then it has no action. */
    r = run_request(&h, mountpoint, j, result);
    if (r < 0)
        memcpy(why, h.why, VS_WHY_BYTES);
    household_close(&h);
    vs_json_free(j);
    return r;
}

/* person: the trash as a person sees it: that of the folders that they may write, under the names
 * that those have in `.vstack/people`.
 *
 * No message has a path of the library, and the response lacks the totals of the trash. */
#include "common/base/cleanup.h"
#include "fs/mount/folders/granted.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/plan.h"
#include <stdio.h>
#include <string.h>

struct command {
    struct vsfs *fs;
    struct trash_index *index;
    const struct trash_caller *who;
    const struct trash_request *q;
    struct vs_json *entries, *response;
};

static bool is_allowed(const struct trash_request *q)
{
    const bool is_setting = q->verb == TRASH_CONFIG || q->verb == TRASH_POLICY;

    if (memchr(q->path, '\0', sizeof(q->path)) == NULL)
        return false;
    return q->verb == TRASH_LIST || q->verb == TRASH_RESTORE || (is_setting && q->days < 0);
}

/* `below` is "", or begins with a slash. */
static int run_in_folder(const struct command *c, const struct granted_folder *f, const char *below)
{
    char path[FOLDER_PATH_BYTES];
    const struct plan_grant grant = { .folder = f->ino, .path = path, .name = f->name };
    struct trash_request q = *c->q;
    struct plan p;
    int r = folder_path(c->fs, f->ino, path);

    if (r < 0)
        return r;
    below += path[0] == '\0' && below[0] == '/';
    if (snprintf(q.path, sizeof(q.path), "%s%s", path, below) >= (int)sizeof(q.path))
        return -ENAMETOOLONG;
    plan_init(&p, c->fs, c->index, c->who, &q);
    p.grant = &grant;
    r = trash_run_confined(&p, c->entries, c->response);
    plan_close(&p);
    return r;
}

/* Without a path, a listing covers all folders. Any other command needs one: -EACCES. */
static int run_in_folders(const struct command *c)
{
    const char *path = c->q->path;
    const bool is_list = c->q->verb == TRASH_LIST;
    const size_t name_len = strcspn(path, "/");
    struct granted_folders all;
    bool has_run = false;
    int r = granted_list(c->fs, c->who->uid, &all);

    for (size_t n = 0; r == 0 && n < all.count; n++) {
        const struct granted_folder *f = &all.v[n];
        const bool is_named = strlen(f->name) == name_len && memcmp(f->name, path, name_len) == 0;

        if (f->access != GRANT_WRITE || !(is_named || (is_list && path[0] == '\0')))
            continue;
        has_run = true;
        r = run_in_folder(c, f, path + name_len);
    }
    free(all.v);
    return r == 0 && !has_run && !is_list ? -EACCES : r;
}

static int explain(int r, const char *path, char why[VS_WHY_BYTES])
{
    if (r == -EACCES)
        return vs_explain(r, why, "%.600s: not in a folder that you may change", path);
    if (r == -ENOENT)
        return vs_explain(r, why, "%.600s: no deleted file here is in the trash", path);
    return vs_explain(r, why, "%.600s: %s", path, vs_err_text(r));
}

int trash_run_for_person(struct vsfs *fs, struct trash_index *index, const struct trash_caller *who,
                         const struct trash_request *q, struct vs_json *response,
                         char why[VS_WHY_BYTES])
{
    struct command c = { fs, index, who, q, NULL, response };
    struct vs_json *trash;
    struct trash_state state;
    struct trash_alarm alarm;
    int r = 0;

    if (!is_allowed(q))
        return vs_explain(-EPERM, why, "only an administrator may do this");
    if (q->verb == TRASH_LIST) {
        c.entries = vs_json_array();
        r = trash_alarms_get(fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm);
    }
    if (r == 0 && q->verb != TRASH_CONFIG)
        r = run_in_folders(&c);
    if (q->verb == TRASH_LIST)
        vs_json_set(response, "entries", c.entries);
    if (q->verb == TRASH_RESTORE)
        trash_keeper_wake(fs->trash);
    if (r == 0)
        r = trash_state_read(fs->meta, &state);
    if (r < 0)
        return explain(r, q->path, why);
    trash = vs_json_object();
    vs_json_set_u64(trash, "days", state.days);
    vs_json_set(response, "trash", trash);
    return 0;
}

/* control_command: the table of commands and their arguments. */
#include "fs/mount/report/control_command.h"
#include "common/base/err.h"
#include "node/s3/place.h"
#include <stdio.h>
#include <string.h>

enum { NAME = 1, ID = 2, PATH = 4, STATE = 8, INODE = 16 };

static const struct {
    const char *word;
    unsigned needs; /* set of the arguments above */
} verbs[] = {
    [CONTROL_NODE_REPLACE] = { "node-replace", ID | PATH },
    [CONTROL_NODE_ADD] = { "node-add", PATH },
    [CONTROL_NODE_STATE] = { "node-state", ID | STATE },
    [CONTROL_NODE_CHECK] = { "node-check", ID },
    [CONTROL_INBOX_PUBLISH] = { "inbox-publish", NAME },
    [CONTROL_INBOX_CANCEL] = { "inbox-cancel", NAME },
    [CONTROL_BACKUP] = { "backup", PATH },
    [CONTROL_GC] = { "gc", 0 },
    [CONTROL_DRILL] = { "drill", 0 },
    [CONTROL_DRILL_END] = { "drill-end", 0 },
    [CONTROL_VERIFY] = { "verify", INODE },
    [CONTROL_SCRUB] = { "scrub", 0 },
    [CONTROL_NODE_ACKNOWLEDGE] = { "node-acknowledge", ID },
    [CONTROL_REDUNDANCY] = { "redundancy-config", 0 },
    [CONTROL_PRICES] = { "prices", 0 },
    [CONTROL_KEYS] = { "keys", 0 },
    [CONTROL_WAIT_MEDIA] = { "wait-media", 0 },
    [CONTROL_ALERT_TEST] = { "alert-test", 0 },
    [CONTROL_ALERT_RESULT] = { "alert-result", 0 },
    [CONTROL_REPAIR] = { "repair", INODE | PATH },
    [CONTROL_RUN_WORKERS] = { "run-workers", 0 },
    [CONTROL_FOLDER] = { "folder", INODE },
    [CONTROL_FOLDERS] = { "folders", 0 },
    [CONTROL_RESTORING] = { "restoring", INODE },
};

/* The names of docs/API.md. */
static const char *const states[] = {
    [NS_NODE_IN] = "in", [NS_NODE_DRAINING] = "draining", [NS_NODE_GONE] = "gone"
};

/* Read the state that a node is to have. False: the command has another word, or none. */
static bool read_state(const struct vs_json *json, enum ns_node_state *ret)
{
    const char *text = vs_json_get_text(json, "state");

    for (unsigned s = 0; text != NULL && s < sizeof(states) / sizeof(states[0]); s++)
        if (strcmp(text, states[s]) == 0) {
            *ret = (enum ns_node_state)s;
            return true;
        }
    return false;
}

static int refuse(char *why, const char *word)
{
    return vs_explain(-EINVAL, why, "%.100s: unknown command or missing argument", word);
}

int control_command_read(const struct vs_json *json, struct control_command *ret,
                         char why[VS_WHY_BYTES])
{
    const char *word = vs_json_get_text(json, "command");
    unsigned v = 0, has = 0;
    int r;

    if (word == NULL)
        return vs_explain(-EINVAL, why, "no command given");
    while (v < sizeof(verbs) / sizeof(verbs[0]) && strcmp(verbs[v].word, word) != 0)
        v++;
    if (v == sizeof(verbs) / sizeof(verbs[0]))
        return refuse(why, word);
    *ret = (struct control_command){ .verb = (enum control_verb)v,
                                     .word = word,
                                     .name = vs_json_get_text(json, "name"),
                                     .id = vs_json_get_text(json, "id"),
                                     .path = vs_json_get_text(json, "path") };
    has |= ret->name != NULL ? NAME : 0;
    has |= ret->id != NULL ? ID : 0;
    has |= ret->path != NULL && ret->path[0] == '/' ? PATH : 0;
    /* A store may be in a bucket, too. */
    if ((v == CONTROL_NODE_REPLACE || v == CONTROL_NODE_ADD) && ret->path != NULL)
        has |= s3_place_is(ret->path) ? PATH : 0;
    has |= vs_json_get_u64(json, "inode", &ret->inode) == 0 ? INODE : 0;
    has |= read_state(json, &ret->state) ? STATE : 0;
    if (v == CONTROL_NODE_STATE && (has & STATE) == 0)
        return vs_explain(-EINVAL, why, "node-state: \"state\" must be in, draining or gone");
    if ((verbs[v].needs & ~has) != 0)
        return refuse(why, word);
    (void)vs_json_get_u64(json, "from", &ret->from);
    /* Removed fragments cannot be recovered, so a value other than true and false is refused. */
    r = vs_json_get_bool(json, "yes", &ret->yes);
    if (v == CONTROL_GC && r < 0 && r != -ENOENT)
        return vs_explain(-EINVAL, why, "gc: \"yes\" must be true or false; nothing was removed");
    return 0;
}

bool control_command_is_for_page(const struct control_command *c, const struct vs_json *json)
{
    /* The other settings of a folder would give somebody access to it. */
    static const char *const names[] = { "limit", "mirror", "disks" };
    const struct vs_json *set = vs_json_get(json, "set");

    if (c->verb == CONTROL_FOLDER && set != NULL)
        return vs_json_unknown_key(set, names, sizeof(names) / sizeof(names[0])) == NULL;
    if (c->verb == CONTROL_NODE_STATE)
        return c->state != NS_NODE_GONE;
    return c->verb == CONTROL_SCRUB || c->verb == CONTROL_FOLDERS || c->verb == CONTROL_NODE_CHECK;
}

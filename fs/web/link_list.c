/* Reads and rewrites the file of share links. */
#include "fs/web/link_list.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/web/sandbox/own_files.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SUFFIX           OWN_FILES_LINKS_SUFFIX
#define GRANTED          "granted "
#define REVOKED          "revoked "
#define STATE_BYTES      (sizeof(GRANTED) - 1)
#define SIGNATURE_DIGITS 64

struct line {
    const char *start, *signature, *user, *url, *end; /* `end` is the newline */
    uint64_t until_s;
};

/* Step to the next line that has not expired. `l` starts zeroed. */
static bool line_next(const char *text, struct line *l)
{
    const uint64_t now_s = (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);

    for (l->start = l->end != NULL ? l->end + 1 : text; (l->end = strchr(l->start, '\n')) != NULL;
         l->start = l->end + 1) {
        char *behind;

        if ((size_t)(l->end - l->start) <= STATE_BYTES + SIGNATURE_DIGITS + 1)
            continue;
        l->signature = l->start + STATE_BYTES;
        l->until_s = strtoull(l->signature + SIGNATURE_DIGITS, &behind, 10);
        l->user = behind + 1;
        l->url = behind < l->end ? memchr(l->user, ' ', (size_t)(l->end - l->user)) : NULL;
        if (l->url != NULL && l->until_s > now_s) {
            l->url++;
            return true;
        }
    }
    return false;
}

static bool is_granted_by(const struct line *l, const char *user)
{
    return strncmp(l->start, GRANTED, STATE_BYTES) == 0 &&
           (user == NULL || ((size_t)(l->url - 1 - l->user) == strlen(user) &&
                             strncmp(l->user, user, strlen(user)) == 0));
}

struct change {
    const char *added;            /* a line, or "" */
    const char *signature, *user; /* of the link to revoke */
    bool forgets_user;            /* Drop that user's links instead. */
    bool is_done;
};

static char *edit(const char *text, void *arg)
{
    struct change *c = arg;
    char *changed = malloc(strlen(text) + strlen(c->added) + 1), *at = changed;

    if (changed == NULL)
        return NULL;
    for (struct line l = { 0 }; line_next(text, &l);) {
        if (c->forgets_user && is_granted_by(&l, c->user))
            continue;
        memcpy(at, l.start, (size_t)(l.end + 1 - l.start));
        if (c->signature != NULL && is_granted_by(&l, c->user) &&
            strncmp(l.signature, c->signature, SIGNATURE_DIGITS) == 0) {
            memcpy(at, REVOKED, STATE_BYTES);
            c->is_done = true;
        }
        at += l.end + 1 - l.start;
    }
    memcpy(at, c->added, strlen(c->added) + 1);
    if (strcmp(changed, text) == 0)
        free(vs_take(&changed));
    return changed;
}

int link_list_add(const char *users_file, const char *url, const char *user)
{
    const char *until = strstr(url, "&link=") + strlen("&link="), *dash = strchr(until, '-');
    char *line;
    int r;

    if (asprintf(&line, GRANTED "%.*s %.*s %s %s\n", SIGNATURE_DIGITS, dash + 1,
                 (int)(dash - until), until, user[0] != '\0' ? user : "-", url) < 0)
        return -ENOMEM;
    r = users_edit_sibling(users_file, SUFFIX, edit, &(struct change){ .added = line });
    free(line);
    return r;
}

int link_list_revoke(const char *users_file, const char *signature, const char *user)
{
    struct change c = { .added = "", .signature = signature, .user = user };
    int r = users_edit_sibling(users_file, SUFFIX, edit, &c);

    return r < 0 || c.is_done ? r : -ENOENT;
}

int link_list_forget_user(const char *users_file, const char *user)
{
    struct change c = { .added = "", .user = user, .forgets_user = true };

    return users_edit_sibling(users_file, SUFFIX, edit, &c);
}

static char *clear(const char *text, void *arg)
{
    (void)arg;
    return text[0] != '\0' ? strdup("") : NULL;
}

int link_list_clear(const char *users_file)
{
    return users_edit_sibling(users_file, SUFFIX, clear, NULL);
}

void link_list_refresh(struct link_list *l, const char *users_file)
{
    (void)users_load_sibling(users_file, SUFFIX, &l->seen, &l->text);
}

bool link_list_is_revoked(const struct link_list *l, const char *link)
{
    const char *dash = strchr(link, '-');

    if (l->text == NULL || dash == NULL)
        return true;
    for (struct line i = { 0 }; line_next(l->text, &i);)
        if (!is_granted_by(&i, NULL) && strncasecmp(i.signature, dash + 1, SIGNATURE_DIGITS) == 0)
            return true;
    return false;
}

/* The links of version 1.2 have no ID, and so no longer work. */
static bool has_id(const struct line *l)
{
    const char *signature =
        memmem(l->url, (size_t)(l->end - l->url), l->signature, SIGNATURE_DIGITS);

    return signature != NULL && signature[SIGNATURE_DIGITS] == '-';
}

struct vs_json *link_list_json(const struct link_list *l, const char *user)
{
    struct vs_json *all = vs_json_array();

    for (struct line i = { 0 }; l->text != NULL && line_next(l->text, &i);) {
        struct vs_json *j;

        if (!is_granted_by(&i, user) || !has_id(&i))
            continue;
        j = vs_json_object();
        vs_json_set_bytes(j, "id", i.signature, SIGNATURE_DIGITS);
        vs_json_set_bytes(j, "link", i.url, (size_t)(i.end - i.url));
        if (!is_granted_by(&i, "-"))
            vs_json_set_bytes(j, "user", i.user, (size_t)(i.url - 1 - i.user));
        vs_json_set_u64(j, "until_s", i.until_s);
        vs_json_add(all, j);
    }
    return all;
}

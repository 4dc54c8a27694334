/* vstackfs web MNT --listen HOST:PORT: serves the web page of a mount until the mount ends. With
 * --cluster FILE it makes a mount of that cluster for the page alone (fs/web/process/web_mount.c).
 * vstackfs web-user and web-link: who may use a page, by the file of its users. vstackfs web-cert:
 * its certificate. */
#include "fs/web/process/web.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/service.h"
#include "common/os/text_file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/support/password.h"
#include "fs/mount/point/mount_point.h"
#include "fs/web/cert_make.h"
#include "fs/web/film_link.h"
#include "fs/web/link_list.h"
#include "fs/web/server.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Return the file of --web-users, or else the usual one, in `usual`. */
static const char *users_file(const struct cli_args *a, char usual[USERS_PATH_BYTES])
{
    users_default_path(usual);
    return a->web_users != NULL ? a->web_users : usual;
}

int cli_web(struct cli_args *a)
{
    char mount[CLI_PATH_BYTES], whole[MOUNT_POINT_PATH_BYTES], why[VS_WHY_BYTES];
    char users[USERS_PATH_BYTES];
    struct web_config config = { .mountpoint = whole };
    uint16_t port;
    int listen_fd;

    if (a->cluster != NULL && a->mount != NULL)
        return cli_fail("a mount and --cluster are mutually exclusive");
    if (a->cluster == NULL && a->key_file != NULL)
        return cli_fail("--key-file needs --cluster; %s is mounted already", a->mount);
    if (a->cluster != NULL && web_mount_start(a->cluster, a->key_file, mount) != 0)
        return 1;
    mount_point_resolve(a->cluster != NULL ? mount : a->mount, whole);
    config.listen = a->listen;
    config.beyond_loopback = a->insecure_lan;
    config.manages = a->web_manage;
    config.always_sign_in = a->web_users != NULL;
    config.users_file = users_file(a, users);
    config.is_private = a->cluster != NULL;
    config.hosts = a->web_hosts;
    config.tls = a->web_tls;
    signal(SIGPIPE, SIG_IGN);
    listen_fd = web_listen(&config, &port, why);
    if (listen_fd < 0)
        return cli_fail("%s", why);
    if (why[0] != '\0')
        fprintf(stderr, "%s\n", why);
    vs_service_ready("vstackfs web", a->listen, port, whole);
    if (web_serve(whole, listen_fd, -1, why) < 0)
        return cli_fail("%s", why);
    return 0;
}

/* ---- users ---- */

struct change {
    const char *name;
    enum user_role role;              /* 0: as before */
    const char *password, *unix_user; /* NULL: as before */
};

static int set_user(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    const struct change *c = arg;
    int r = users_set(u, c->name, c->role, c->password, why);

    return r < 0 || c->unix_user == NULL ? r : users_set_unix_user(u, c->name, c->unix_user, why);
}

static int set_unix_user(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    const struct change *c = arg;

    return users_set_unix_user(u, c->name, c->unix_user, why);
}

static int set_role(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    const struct change *c = arg;

    return users_set_role(u, c->name, c->role, why);
}

static int remove_user(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    return users_remove(u, ((const struct change *)arg)->name, why);
}

/* A person also has a Samba account and grants. True: the reason is on stderr. */
static bool is_person(const char *file, const char *name)
{
    char why[VS_WHY_BYTES];
    struct users u;
    const struct user *user = users_load(file, &u, why) == 0 ? users_find(&u, name) : NULL;
    const bool is_found = user != NULL && user->is_person;

    users_close(&u);
    if (is_found)
        cli_fail("%s is a person with granted folders; see vstackfs user --help", name);
    return is_found;
}

/* False: it is no role, and the reason is on stderr. */
static bool parse_role(const char *word, enum user_role *ret)
{
    *ret = user_role_parse(word);
    if (*ret == 0)
        cli_fail("the role must be watch, upload or administer, not '%.60s'", word);
    return *ret != 0;
}

int cli_web_user_add(struct cli_args *a)
{
    char usual[USERS_PATH_BYTES], why[VS_WHY_BYTES];
    const char *file = users_file(a, usual);
    struct change c = { .name = a->rest[0], .unix_user = a->unix_user };
    VS_AUTO_FREE char *password = NULL;

    if (a->role != NULL && !parse_role(a->role, &c.role))
        return 1;
    if (is_person(file, c.name))
        return 1;
    password = cli_read_password();
    if (password == NULL)
        return 1;
    c.password = password;
    if (users_change(file, why, set_user, &c) < 0)
        return cli_fail("%s", why);
    printf("%s may sign in now: %s\n", c.name, file);
    return 0;
}

int cli_web_user_list(struct cli_args *a)
{
    struct vs_json *list = vs_json_array();
    char usual[USERS_PATH_BYTES], why[VS_WHY_BYTES];
    struct users u;
    int r = users_load(users_file(a, usual), &u, why);

    if (r < 0)
        r = cli_fail(r == -ENOENT ? "%s; add a user: vstackfs web-user add NAME --role administer"
                                  : "%s",
                     why);
    for (size_t i = 0; r == 0 && i < u.count; i++) {
        if (!a->json)
            printf("%-10s  %s%s%s\n", user_role_word(u.v[i].role), u.v[i].name,
                   u.v[i].unix_user[0] != '\0' ? "  as " : "", u.v[i].unix_user);
        vs_json_add(list, user_json(&u.v[i]));
    }
    if (r == 0 && a->json)
        r = cli_print_json(list);
    vs_json_free(list);
    users_close(&u);
    return r;
}

int cli_web_user_change(struct cli_args *a)
{
    users_change_fn *change = strcmp(a->subcommand, "role") == 0 ? set_role : remove_user;
    char usual[USERS_PATH_BYTES], why[VS_WHY_BYTES];
    struct change c = { .name = a->rest[0] };

    if (is_person(users_file(a, usual), c.name))
        return 1;
    if (strcmp(a->subcommand, "unix") == 0) {
        change = set_unix_user;
        c.unix_user = a->rest_count > 1 ? a->rest[1] : "";
    }
    if (change == set_role && !parse_role(a->rest[1], &c.role))
        return 1;
    if (users_change(users_file(a, usual), why, change, &c) < 0)
        return cli_fail("%s", why);
    if (change == remove_user) /* If they stay listed, they still do not work. */
        (void)link_list_forget_user(users_file(a, usual), c.name);
    return 0;
}

/* ---- links ---- */

static int new_key(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    (void)arg;
    (void)why;
    vs_rand_system(u->link_key, sizeof(u->link_key));
    return 0;
}

/* Print a link to a film, given by its path on this machine. */
static int print_link(const struct cli_args *a, const char *file, int64_t seconds)
{
    VS_AUTO_FREE char *film = realpath(a->rest[0], NULL);
    char mount[CLI_PATH_BYTES], link[FILM_LINK_BYTES], id[FILE_ID_BYTES], why[VS_WHY_BYTES];
    VS_AUTO_FD int fd = film != NULL ? open(film, O_PATH | O_CLOEXEC) : -1;
    int64_t until_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S + seconds;
    const char *at = a->at != NULL ? a->at : "";
    size_t at_len = strlen(at);
    struct users u;
    struct stat st;
    int r;

    if (fd < 0 || fstat(fd, &st) < 0)
        return cli_fail("%s: %s", a->rest[0], strerror(errno));
    if (!S_ISREG(st.st_mode) || !cli_mount_of(film, mount))
        return cli_fail("%s: not a file in a V-Stack mount", a->rest[0]);
    r = file_id_get(fd, true, id);
    if (r == -EBUSY)
        return cli_fail("%s is being written; share it when it is complete", a->rest[0]);
    if (r < 0)
        return cli_fail("%s: %s", a->rest[0], vs_err_text(r));
    r = users_load(file, &u, why);
    if (r == 0) {
        r = film_link_make(u.link_key, film + strlen(mount) + 1, id, until_s, link);
        if (r < 0)
            vs_why_printf(why, "cannot create the link: %s", vs_err_text(r));
    }
    users_close(&u);
    if (r < 0)
        return cli_fail("%s", why);
    r = link_list_add(file, link, "");
    if (r < 0)
        fprintf(stderr, "The link cannot be listed (%s), so only --end-all revokes it.\n",
                vs_err_text(r));
    if (at_len == 0)
        fputs("Append this to the address of the web interface, or give that address with --at:\n",
              stderr);
    printf("%.*s%s\n", (int)(at_len - (at_len > 0 && at[at_len - 1] == '/')), at, link);
    return 0;
}

int cli_web_link(struct cli_args *a)
{
    char usual[USERS_PATH_BYTES], why[VS_WHY_BYTES];
    const char *file = users_file(a, usual);
    int64_t seconds = film_link_seconds(a->valid);

    if (a->end_all && a->rest_count == 0) {
        if (users_change(file, why, new_key, NULL) < 0)
            return cli_fail("%s", why);
        (void)link_list_clear(file); /* If they stay listed, they still do not work. */
        return 0;
    }
    if (a->end_all || a->rest_count != 1)
        return cli_fail("give either a VIDEO or --end-all; see vstackfs web-link --help");
    if (seconds < 0)
        return cli_fail("--valid must be a time such as 12h or 7d, up to 366d, not '%.60s'",
                        a->valid);
    return print_link(a, file, seconds);
}

/* ---- the certificate of the page ---- */

int cli_web_cert(struct cli_args *a)
{
    char why[VS_WHY_BYTES], print[SITE_CERT_PRINT_BYTES];
    VS_AUTO_FREE char *path = NULL;
    struct http_site_cert *cert;
    bool is_new;

    if (asprintf(&path, "%s/" SITE_CERT_CHAIN, a->rest[0]) < 0)
        return cli_fail("out of memory");
    is_new = a->force || access(path, F_OK) < 0;
    if ((is_new && web_cert_make(a->rest[0], a->rest + 1, (unsigned)a->rest_count - 1, why) < 0) ||
        http_site_cert_open(&cert, a->rest[0], why) < 0)
        return cli_fail("%s", why);
    http_site_cert_print(cert, print);
    http_site_cert_close(cert);
    printf("%s has %s certificate. Its fingerprint (SHA-256), which browsers show, is\n%s\n",
           a->rest[0], is_new ? "a new" : "a", print);
    return 0;
}

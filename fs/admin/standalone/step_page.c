/* step_page: the web page. Its administrator exists before it starts, so nobody else can claim it.
 * A page that the user has configured in mount.conf is left alone. */
#include "common/base/cleanup.h"
#include "fs/admin/standalone/impl.h"
#include "fs/web/cert_make.h"
#include "fs/web/users.h"
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define PORT_FIRST 8080
#define PORT_LAST  8095 /* The next one is Jellyfin's. */

static bool is_port_free(unsigned port)
{
    const struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
    VS_AUTO_FD int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    return fd >= 0 && bind(fd, (const struct sockaddr *)&any, sizeof(any)) == 0;
}

int page_choose_port(struct standalone *s)
{
    if (s->answers.user[0] == '\0' || !mount_option_is_due(s, "web"))
        return 0;
    for (s->page_port = PORT_FIRST; s->page_port <= PORT_LAST; s->page_port++)
        if (is_port_free(s->page_port))
            return 0;
    return standalone_fail(s, "the ports %d to %d are in use; add --web HOST:PORT to OPTIONS in %s",
                           PORT_FIRST, PORT_LAST, s->mount_conf);
}

bool page_find_url(const struct standalone *s, char ret[DISK_PATH_BYTES])
{
    const bool has_tls = s->page_port != 0 || mount_option_find(s, "web-tls", NULL);
    const char *scheme = has_tls ? "https" : "http";
    const size_t any_len = strlen(PAGE_ANY_ADDRESS);
    char listen[DISK_PATH_BYTES];

    if (s->answers.user[0] == '\0')
        return false;
    if (s->page_port != 0)
        snprintf(listen, sizeof(listen), PAGE_ANY_ADDRESS ":%u", s->page_port);
    else if (!mount_option_was_added(s, "web") || !mount_option_find(s, "web", listen))
        return false;
    if (strncmp(listen, PAGE_ANY_ADDRESS, any_len) == 0)
        snprintf(ret, DISK_PATH_BYTES, "%s://%s%.300s", scheme, s->host, listen + any_len);
    else
        snprintf(ret, DISK_PATH_BYTES, "%s://%.300s", scheme, listen);
    return true;
}

static bool uses_own_certificate(const struct standalone *s, char ret_folder[MACHINE_PATH_BYTES])
{
    char given[DISK_PATH_BYTES];

    machine_config_path(ret_folder, "page");
    if (mount_option_find(s, "web-tls", given))
        return strcmp(given, ret_folder) == 0;
    return s->page_port != 0;
}

static bool lacks_certificate(const struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];

    return uses_own_certificate(s, path) &&
           access(machine_config_path(path, "page/" SITE_CERT_CHAIN), F_OK) < 0;
}

void page_print_fingerprint(const struct standalone *s)
{
    char folder[MACHINE_PATH_BYTES], fingerprint[SITE_CERT_PRINT_BYTES], why[VS_WHY_BYTES];
    const int half = SITE_CERT_PRINT_BYTES / 2;
    struct http_site_cert *certificate;

    if (!uses_own_certificate(s, folder) || http_site_cert_open(&certificate, folder, why) < 0)
        return;
    http_site_cert_print(certificate, fingerprint);
    http_site_cert_close(certificate);
    printf("     The browser warns of the certificate; compare its SHA-256 fingerprint:\n"
           "       %.*s\n       %s\n",
           half, fingerprint, fingerprint + half);
}

/* A user whom another administrator has removed comes back only with --user. */
bool page_needs_password(const struct standalone *s)
{
    char path[MACHINE_PATH_BYTES], why[VS_WHY_BYTES];
    bool is_known, has_administrator = false;
    struct users users;

    if (!page_find_url(s, path))
        return false;
    (void)users_load(machine_config_path(path, "web-users"), &users, why); /* Adding reports it. */
    is_known = users_find(&users, s->answers.user) != NULL;
    for (size_t i = 0; i < users.count; i++)
        has_administrator = has_administrator || users.v[i].role == USER_ADMINISTER;
    users_close(&users);
    return !is_known && (!has_administrator || s->args->user != NULL);
}

static bool page_differs(const struct standalone *s)
{
    return s->page_port != 0 || page_needs_password(s) || lacks_certificate(s);
}

static void page_print_plan(const struct standalone *s)
{
    const char *reach = s->page_port != 0 ? ", open to your network" : "";
    char url[DISK_PATH_BYTES];

    if (!page_find_url(s, url))
        return;
    if (page_needs_password(s))
        standalone_print_line("page", "%s%s; %s administers it", url, reach, s->answers.user);
    else
        standalone_print_line("page", "%s%s; its users keep their passwords", url, reach);
}

static int page_prepare(struct standalone *s)
{
    char users[MACHINE_PATH_BYTES], folder[MACHINE_PATH_BYTES];

    if (lacks_certificate(s) &&
        web_cert_make(machine_config_path(folder, "page"), NULL, 0, s->why) < 0)
        return -EIO;
    if (!page_needs_password(s))
        return 0;
    return program_run(PROGRAM_ARGV("vstackfs", "web-user", "add", s->answers.user, "--role",
                                    "administer", "--web-users",
                                    machine_config_path(users, "web-users")),
                       s->secrets.password, NULL, s->why);
}

/* The mount has started it, or has the reason in its status. */
static int page_apply(struct standalone *s)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;

    if (program_run_json(PROGRAM_ARGV("vstackfs", "status", "--json", "--mount", s->mountpoint),
                         &status, s->why) < 0)
        return -EIO;
    for (const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));
         problem != NULL; problem = vs_json_next(problem))
        if (strcmp(cli_text(problem, "cause"), "web_page") == 0)
            return standalone_fail(s, "the page cannot start; see: vstackfs status");
    s->outcome = "ready";
    return 0;
}

const struct step step_page = { .name = "page",
                                .differs = page_differs,
                                .print_plan = page_print_plan,
                                .prepare = page_prepare,
                                .apply = page_apply };

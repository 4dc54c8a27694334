/* file: loads and saves cluster.json as text; common/cluster/json.c knows its content. */
#include "common/cluster/file.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/http/identity.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static bool has_file(const char *dir, const char *name)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof(path), "%s/%s", dir, name) < PATH_MAX && access(path, F_OK) == 0;
}

/* The command depends on where the CA is: beside `dir`, on the storage machines of a cluster from
 * vstackfs setup, or elsewhere. */
static void advise_renewal(const char *dir, const char *member, char *to, size_t cap)
{
    const char *slash = strrchr(dir, '/');

    if (has_file(dir, "../ca.key") && slash != NULL)
        snprintf(to, cap, "renew it: vstackfs cluster member %.*s %s", (int)(slash - dir), dir,
                 member);
    else if (has_file(dir, "../../machine.json"))
        snprintf(to, cap, "renew it: ssh root@STORAGE_MACHINE vstackfs invite %s | vstackfs join -",
                 member);
    else
        snprintf(to, cap,
                 "to renew it, run `vstackfs cluster invite %s` where the CA is, move %.200s away, "
                 "and run `vstackfs cluster join INVITATION` with that directory",
                 member, dir);
}

/* Reads the file, because the identity in memory may have been renewed since it was loaded. */
static int check_expiry(const char *dir, char *why)
{
    VS_AUTO_FREE char *cert = NULL;
    struct http_member own;
    char date[32] = "";
    struct tm tm;
    int len;

    if (cluster_ca_text(dir, "own.crt", &cert) < 0 || http_member_read(cert, &own) < 0 ||
        own.ends_s > vs_real_ns(&vs_clock_system) / VS_NS_PER_S)
        return 0;
    if (gmtime_r(&(time_t){ (time_t)own.ends_s }, &tm) != NULL)
        strftime(date, sizeof(date), "%F %R UTC", &tm);
    len = vs_why_printf(why, "the certificate of %s expired on %s; ", own.name, date);
    advise_renewal(dir, own.name, why + len, VS_WHY_BYTES - (size_t)len);
    return -EKEYEXPIRED;
}

int cluster_file_read(const char *path, struct cluster_json *ret, char why[VS_WHY_BYTES])
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char what[VS_WHY_BYTES];
    int r = edited_file_load(&f, path, CLUSTER_JSON_BYTES_MAX, why);

    if (r < 0)
        return r;
    r = cluster_json_parse(ret, f.rest, strlen(f.rest), what);
    if (r < 0)
        vs_why_printf(why, "%.200s: %.280s", path, what);
    return r;
}

int cluster_file_load(const char *path, struct cluster_json *ret, char why[VS_WHY_BYTES])
{
    int r = cluster_file_read(path, ret, why);

    if (r < 0 || ret->tls[0] == '\0')
        return r;
    r = http_identity_load(ret->tls, NULL, why);
    return r == 0 ? check_expiry(ret->tls, why) : r;
}

int cluster_file_save(const char *path, const struct cluster_json *c, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char what[VS_WHY_BYTES];
    int r = cluster_json_print(c, &text, what);

    if (r < 0) {
        vs_why_printf(why, "%.200s: %.280s", path, what);
        return r;
    }
    r = text_file_save(path, text, 0644);
    if (r < 0)
        vs_why_printf(why, "cannot write %.300s: %s", path, vs_err_text(r));
    return r;
}

bool cluster_file_is_of_units(const char *path)
{
    return path != NULL && strcmp(path, "/etc/vstack/cluster.json") == 0;
}

struct vs_json *cluster_file_machines(const char *path)
{
    const size_t bytes_max = 1u << 20;
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *list;
    char list_path[PATH_MAX];
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    size_t len;

    if (slash == NULL)
        return NULL;
    snprintf(list_path, sizeof(list_path), "%.*s/machines.json", (int)(slash - path), path);
    if (text_file_load(list_path, bytes_max, &text, &len) < 0)
        return NULL;
    return vs_json_parse(text, len, &list) == 0 ? list : NULL;
}

const char *cluster_file_start_advice(const char *path)
{
    return cluster_file_is_of_units(path) ? "systemctl start vstack-meta@ID on each machine"
                                          : "vstackfs up --dir DIR, or vstack-meta on each machine";
}

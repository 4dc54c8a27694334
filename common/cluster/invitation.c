/* invitation: prints and parses invitations. */
#include "common/cluster/invitation.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/ca.h"
#include "common/cluster/x509.h"
#include <stdio.h>
#include <string.h>

#define VERSION 1

bool invitation_set_name(struct invitation *i, const char *name)
{
    char client[HTTP_MEMBER_BYTES];

    i->is_machine = strncmp(name, INVITATION_MACHINE, strlen(INVITATION_MACHINE)) == 0;
    if (!i->is_machine)
        return cluster_ca_names_member(name, &i->member);
    snprintf(client, sizeof(client), "client/%.64s", name + strlen(INVITATION_MACHINE));
    return cluster_ca_names_member(client, &i->member);
}

void invitation_name(const struct invitation *i, char ret[HTTP_MEMBER_BYTES])
{
    if (i->is_machine)
        snprintf(ret, HTTP_MEMBER_BYTES, INVITATION_MACHINE "%.63s",
                 strchr(i->member.name, '/') + 1);
    else
        memcpy(ret, i->member.name, HTTP_MEMBER_BYTES);
}

int invitation_print(const struct invitation *i, char **ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *cluster = NULL;
    struct vs_json *j, *inner = NULL;
    char name[HTTP_MEMBER_BYTES];
    int r = cluster_json_print(&i->cluster, &cluster, why);

    if (r == 0)
        r = vs_json_parse(cluster, strlen(cluster), &inner);
    if (r < 0)
        return r;
    j = vs_json_object();
    vs_json_set_u64(j, "version", VERSION);
    invitation_name(i, name);
    vs_json_set_text(j, "member", name);
    vs_json_set_text(j, "ca", i->ca);
    vs_json_set_text(j, "certificate", i->cert);
    vs_json_set_text(j, "key", i->key);
    vs_json_set(j, "cluster", inner);
    *ret = vs_json_print(j, true);
    vs_json_free(j);
    return *ret != NULL ? 0 : vs_explain(-ENOMEM, why, "out of memory");
}

static char *copy_text(const struct vs_json *j, const char *key)
{
    const char *text = vs_json_get_text(j, key);

    return text != NULL && strlen(text) < X509_PEM_BYTES_MAX ? strdup(text) : NULL;
}

int invitation_parse(struct invitation *ret, const char *text, size_t len, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *cluster = NULL;
    struct vs_json *j = NULL;
    const char *member;
    uint64_t version;
    int r = -EINVAL;

    memset(ret, 0, sizeof(*ret));
    vs_why_printf(why, "not an invitation; create one with vstackfs cluster invite");
    if (vs_json_parse(text, len, &j) == 0 && vs_json_get_u64(j, "version", &version) == 0) {
        if (version != VERSION)
            vs_why_printf(
                why, "this invitation is from another version of V-Stack; use the same version");
        member = vs_json_get_text(j, "member");
        cluster = vs_json_print(vs_json_get(j, "cluster"), false);
        ret->ca = copy_text(j, "ca");
        ret->cert = copy_text(j, "certificate");
        ret->key = copy_text(j, "key");
        if (version == VERSION && member != NULL && invitation_set_name(ret, member) &&
            ret->ca != NULL && ret->cert != NULL && ret->key != NULL && cluster != NULL)
            r = cluster_json_parse(&ret->cluster, cluster, strlen(cluster), why);
    }
    vs_json_free(j);
    if (r < 0)
        invitation_close(ret);
    return r;
}

void invitation_close(struct invitation *i)
{
    free(i->ca);
    free(i->cert);
    x509_key_free(i->key);
    i->ca = i->cert = i->key = NULL;
}

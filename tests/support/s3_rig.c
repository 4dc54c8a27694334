/* An object store as a child process. */
#include "tests/support/s3_rig.h"

#include "common/base/assert.h"
#include "common/base/json.h"
#include "common/base/rand.h"
#include "common/os/text_file.h"
#include "tests/support/raw_http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PROGRAM "tests/support/s3_server.py"

void s3_rig_keys(const struct s3_rig *r, const char *key, const char *secret, const char *token)
{
    char text[256];

    snprintf(text, sizeof(text),
             "[default]\naws_access_key_id = %s\naws_secret_access_key=%s\n%s%s\n", key, secret,
             token != NULL ? "aws_session_token = " : "", token != NULL ? token : "");
    VS_ASSERT(text_file_save(r->keys, text, 0600) == 0);
}

void s3_rig_start(struct s3_rig *r)
{
    const char *endpoint = getenv("S3_ENDPOINT");
    uint64_t number;

    setenv("no_proxy", "*", 1); /* Buckets honour the proxy variables of the environment. */
    *r = (struct s3_rig){ .dir = "" };
    vs_rand_system(&number, sizeof(number));
    temp_dir_make(r->dir);
    snprintf(r->data, sizeof(r->data), "%s/data", r->dir);
    snprintf(r->keys, sizeof(r->keys), "%s/keys", r->dir);
    VS_ASSERT(mkdir(r->data, 0700) == 0);
    s3_rig_keys(r, "testkey", "testsecret", NULL);
    if (endpoint == NULL || endpoint[0] == '\0') {
        VS_ASSERT(node_proc_start_program(&r->server, PROGRAM, "s3", r->data, 0, NULL) == 0);
        endpoint = r->server.origin;
    }
    snprintf(r->place, sizeof(r->place), "s3+%s/films/test/%016llx?keys=%s", endpoint,
             (unsigned long long)number, r->keys);
}

void s3_rig_stop(struct s3_rig *r)
{
    VS_ASSERT(node_proc_stop(&r->server) == 0);
    temp_dir_remove(r->dir);
}

void s3_rig_restart(struct s3_rig *r)
{
    uint16_t port = r->server.port;

    node_proc_kill(&r->server);
    VS_ASSERT(node_proc_start_program(&r->server, PROGRAM, "s3", r->data, port, NULL) == 0);
}

void s3_rig_faults(const struct s3_rig *r, const char *json)
{
    VS_ASSERT(raw_ask(r->server.port, NULL,
                      "POST /-/faults HTTP/1.1\r\nHost: s3\r\nContent-Length: %zu\r\n\r\n%s",
                      strlen(json), json) == 200);
}

unsigned s3_rig_count(const struct s3_rig *r, const char *name)
{
    struct raw_answer a;
    struct vs_json *j = NULL;
    uint64_t n = 0;

    VS_ASSERT(raw_ask(r->server.port, &a, "GET /-/counts HTTP/1.1\r\nHost: s3\r\n\r\n") == 200);
    VS_ASSERT(vs_json_parse(a.body, a.body_bytes, &j) == 0);
    (void)vs_json_get_u64(j, name, &n); /* What never happened has no count. */
    vs_json_free(j);
    raw_answer_close(&a);
    return (unsigned)n;
}

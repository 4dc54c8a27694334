/* own_files: a request has the number of a file, never its path. */
#include "fs/web/sandbox/own_files.h"
#include "common/base/cleanup.h"
#include "common/http/site_cert.h"
#include "common/os/text_file.h"
#include "common/page/site.h"
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

static char paths[OWN_FILE_COUNT][PATH_MAX]; /* "": the server does not have that file */

void own_files_name(const char *users_file, const char *certificate_folder)
{
    VS_AUTO_FREE char *folder = NULL;

    snprintf(paths[OWN_RESOLVER_CONF], PATH_MAX, SITE_RESOLVER_CONF);
    if (users_file != NULL) {
        snprintf(paths[OWN_USERS], PATH_MAX, "%s", users_file);
        snprintf(paths[OWN_SESSIONS], PATH_MAX, "%s" OWN_FILES_SESSIONS_SUFFIX, users_file);
        snprintf(paths[OWN_LINKS], PATH_MAX, "%s" OWN_FILES_LINKS_SUFFIX, users_file);
    }
    if (certificate_folder != NULL)
        folder = realpath(certificate_folder, NULL);
    if (folder != NULL) {
        snprintf(paths[OWN_CHAIN], PATH_MAX, "%s/" SITE_CERT_CHAIN, folder);
        snprintf(paths[OWN_PRIVATE_KEY], PATH_MAX, "%s/" SITE_CERT_KEY, folder);
    }
}

/* ---- the server ---- */

static struct helper_request request_for(enum helper_verb verb, const char *path)
{
    struct helper_request request = { .verb = verb };

    while (request.number < OWN_FILE_COUNT && strcmp(paths[request.number], path) != 0)
        request.number++;
    return request;
}

static int stat_through_helper(const char *path, struct stat *ret)
{
    const struct helper_request request = request_for(HELPER_FILE_STAT, path);
    struct vs_buf body = { 0 };
    const int r = helper_call(&request, NULL, &body, NULL);

    if (r == 0)
        memcpy(ret, body.data, sizeof(*ret));
    vs_buf_close(&body);
    return r;
}

static int load_through_helper(const char *path, size_t bytes_max, char **ret_text, size_t *ret_len)
{
    const struct helper_request request = request_for(HELPER_FILE_LOAD, path);
    struct vs_buf body = { 0 };
    int r = helper_call(&request, NULL, &body, NULL);

    if (r == 0 && body.len > bytes_max)
        r = -EMSGSIZE;
    if (r < 0) {
        vs_buf_close(&body);
        return r;
    }
    *ret_text = (char *)body.data;
    *ret_len = body.len;
    return 0;
}

void own_files_redirect_reads(void)
{
    static const struct text_file_source helper = { stat_through_helper, load_through_helper };

    text_file_set_source(&helper);
}

static int lock_through_helper(const char *users_file)
{
    const struct helper_request request = request_for(HELPER_FILES_LOCK, users_file);
    const int channel = helper_begin(&request, NULL);
    int r;

    if (channel < 0)
        return channel;
    r = helper_finish(channel, NULL, NULL);
    if (r == 0)
        return channel;
    close(channel);
    return r;
}

/* ---- any process ---- */

int own_files_lock(const char *users_file)
{
    char copy[PATH_MAX];
    const char *folder;
    int fd, r;

    if (helper_is_connected())
        return lock_through_helper(users_file);
    snprintf(copy, sizeof(copy), "%s", users_file);
    folder = dirname(copy);
    if (mkdir(folder, 0755) < 0 && errno != EEXIST)
        return -errno;
    fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && flock(fd, LOCK_EX) == 0)
        return fd;
    r = -errno;
    vs_cleanup_fd(&fd);
    return r;
}

int own_files_save(const char *users_file, const char *path, const char *text)
{
    struct helper_request request = request_for(HELPER_FILE_SAVE, path);
    struct stat owner;
    bool has_other_owner;
    int r;

    if (strlen(text) > HELPER_PAYLOAD_BYTES_MAX)
        return -EFBIG;
    request.payload_bytes = (uint32_t)strlen(text);
    if (helper_is_connected())
        return helper_call(&request, text, NULL, NULL);
    /* The server of the page may run as another user, who owns the file. */
    has_other_owner = stat(users_file, &owner) == 0 && owner.st_uid != geteuid();
    r = text_file_save(path, text, 0600);
    if (r == 0 && has_other_owner && chown(path, owner.st_uid, owner.st_gid) < 0)
        r = -errno;
    return r;
}

int own_files_remove(const char *path)
{
    const struct helper_request request = request_for(HELPER_FILE_REMOVE, path);

    if (helper_is_connected())
        return helper_call(&request, NULL, NULL, NULL);
    return text_file_remove(path);
}

/* ---- the helper ---- */

static bool is_permitted(const struct helper_request *request)
{
    if (request->number >= OWN_FILE_COUNT || paths[request->number][0] == '\0')
        return false;
    if (request->verb == HELPER_FILE_REMOVE)
        return request->number == OWN_SESSIONS;
    if (request->verb == HELPER_FILE_SAVE || request->verb == HELPER_FILES_LOCK)
        return request->number <= OWN_LINKS;
    return true;
}

void own_files_serve(int channel, const struct helper_request *request, const char *payload)
{
    const char *path = is_permitted(request) ? paths[request->number] : NULL;
    VS_AUTO_FREE char *text = NULL;
    struct stat st = { .st_ino = 0 };
    VS_AUTO_FD int lock = -1;
    size_t len = 0;
    int r;

    if (path == NULL) {
        helper_respond(channel, -EACCES, NULL, 0, -1);
    } else if (request->verb == HELPER_FILE_STAT) {
        helper_respond(channel, text_file_stat(path, &st), &st, sizeof(st), -1);
    } else if (request->verb == HELPER_FILE_LOAD) {
        r = text_file_load(path, HELPER_PAYLOAD_BYTES_MAX, &text, &len);
        helper_respond(channel, r, text, len, -1);
    } else if (request->verb == HELPER_FILE_SAVE) {
        helper_respond(channel, own_files_save(paths[OWN_USERS], path, payload), NULL, 0, -1);
    } else if (request->verb == HELPER_FILE_REMOVE) {
        helper_respond(channel, own_files_remove(path), NULL, 0, -1);
    } else {
        lock = own_files_lock(path);
        helper_respond(channel, lock < 0 ? lock : 0, NULL, 0, -1);
        helper_await_close(channel);
    }
}

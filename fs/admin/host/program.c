/* program: the three standard streams are files in memory, so no side waits for the other. */
#include "fs/admin/host/program.h"
#include "common/base/cleanup.h"
#include "common/os/child.h"
#include "common/os/text_file.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#define OWN_NAME     "vstackfs"
#define OWN_PROGRAM  "/proc/self/exe"
#define OWN_PREFIX   OWN_NAME ": "
#define SYSTEM_PATH  "/usr/sbin:/sbin:/usr/bin:/bin" /* After `su`, PATH lacks the first two. */
#define STREAM_COUNT 3

static bool find_in(const char *directories, const char *name, char ret[PATH_MAX])
{
    while (directories != NULL && *directories != '\0') {
        const size_t len = strcspn(directories, ":");

        snprintf(ret, PATH_MAX, "%.*s/%s", (int)len, directories, name);
        if (len > 0 && access(ret, X_OK) == 0)
            return true;
        directories += len + (directories[len] == ':');
    }
    return false;
}

static bool find_program(const char *name, char ret[PATH_MAX])
{
    if (strcmp(name, OWN_NAME) == 0) {
        if (realpath(OWN_PROGRAM, ret) == NULL) /* An upgrade has replaced the file. */
            snprintf(ret, PATH_MAX, OWN_PROGRAM);
        return true;
    }
    if (strchr(name, '/') != NULL)
        return realpath(name, ret) != NULL;
    return find_in(getenv("PATH"), name, ret) || find_in(SYSTEM_PATH, name, ret);
}

bool program_exists(const char *name)
{
    char path[PATH_MAX];

    return find_program(name, path);
}

static int spawn_and_wait(const char *const argv[], const int streams[STREAM_COUNT])
{
    char path[PATH_MAX];
    const struct vs_spawn spawn = {
        .program = path,
        .argv = argv,
        .env = environ,
        .fds = { { streams[0], 0 }, { streams[1], 1 }, { streams[2], 2 } },
        .fd_count = STREAM_COUNT,
        .inherits_fds = true,
    };
    pid_t pid;
    int r;

    if (!find_program(argv[0], path))
        return -ENOENT;
    r = vs_child_spawn(&spawn, &pid);
    if (r < 0)
        return r;
    return vs_child_wait(pid) == 0 ? 0 : -ECHILD;
}

static int read_stream(int fd, char **ret)
{
    off_t len = lseek(fd, 0, SEEK_END);
    VS_AUTO_FREE char *text = NULL;

    if (len < 0 || len > PROGRAM_OUTPUT_BYTES_MAX)
        return -EMSGSIZE;
    text = malloc((size_t)len + 1);
    if (text == NULL)
        return -ENOMEM;
    if (pread(fd, text, (size_t)len, 0) != len)
        return -EIO;
    while (len > 0 && text[len - 1] == '\n')
        len--;
    text[len] = '\0';
    *ret = vs_take(&text);
    return 0;
}

static int explain_exit(const char *name, int error_fd, char *why)
{
    VS_AUTO_FREE char *errors = NULL;

    if (read_stream(error_fd, &errors) < 0 || errors[0] == '\0')
        return vs_explain(-ECHILD, why, "%s failed", name);
    if (strncmp(errors, OWN_PREFIX, strlen(OWN_PREFIX)) == 0)
        return vs_explain(-ECHILD, why, "%s", errors + strlen(OWN_PREFIX));
    return vs_explain(-ECHILD, why, "%s failed: %.1200s", name, errors);
}

/* *output is also set after -ECHILD. */
static int run_and_collect(const char *const argv[], const char *input, char **output, char *why)
{
    VS_AUTO_FD int input_fd = memfd_create("stdin", MFD_CLOEXEC);
    VS_AUTO_FD int output_fd = memfd_create("stdout", MFD_CLOEXEC);
    VS_AUTO_FD int error_fd = memfd_create("stderr", MFD_CLOEXEC);
    int r = 0;

    if (input_fd < 0 || output_fd < 0 || error_fd < 0)
        r = -EMFILE;
    if (r == 0 && input != NULL)
        r = fd_write_all(input_fd, input, strlen(input));
    if (r == 0 && lseek(input_fd, 0, SEEK_SET) < 0)
        r = -EIO;
    if (r == 0)
        r = spawn_and_wait(argv, (const int[]){ input_fd, output_fd, error_fd });
    if (r == -ECHILD) {
        (void)read_stream(output_fd, output); /* The first error matters. */
        return explain_exit(argv[0], error_fd, why);
    }
    if (r == 0)
        r = read_stream(output_fd, output);
    if (r < 0)
        return vs_explain(r, why, "cannot run %s: %s", argv[0], vs_err_text(r));
    return 0;
}

int program_run(const char *const argv[], const char *input, char **ret_output,
                char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *output = NULL;
    const int r = run_and_collect(argv, input, &output, why);

    if (r == 0 && ret_output != NULL)
        *ret_output = vs_take(&output);
    return r;
}

int program_run_json(const char *const argv[], struct vs_json **ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *output = NULL;
    const int r = run_and_collect(argv, NULL, &output, why);

    if (output != NULL && vs_json_parse_report(output, strlen(output), ret) == 0)
        return 0;
    if (r < 0)
        return r;
    return vs_explain(-VS_ECORRUPT, why, "cannot parse the output of %s", argv[0]);
}

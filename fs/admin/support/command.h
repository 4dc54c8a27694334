/* command: what the commands of vstackfs share: their arguments, finding a mount and talking to it,
 * and printing. Threads: that of the command. */
#ifndef VS_FS_ADMIN_SUPPORT_COMMAND_H
#define VS_FS_ADMIN_SUPPORT_COMMAND_H

#include "common/base/json.h"
#include "fs/admin/support/options.h"
#include <stdint.h>

#define CLI_PATH_BYTES 4096

/* Exit codes of the command `status`, besides 0 (all is well) and 1 (there is no report). */
enum cli_state {
    CLI_DEGRADED = 3, /* all files can be read, but somebody should act, see the advice */
    CLI_LOST = 4,     /* some files cannot be read now */
};

/* The last words of a `recover` that has accepted losses, and has done all else. It exits with 1.
 */
#define CLI_RECOVERED_WITH_LOSSES " losses: see above"

struct cluster_json;

/* A command. Returns its exit code. */
typedef int cli_fn(struct cli_args *a);

/* Frees a struct vs_json * at the end of its scope. */
#define CLI_AUTO_JSON __attribute__((cleanup(cli_cleanup_json)))
static inline void cli_cleanup_json(struct vs_json **j)
{
    vs_json_free(*j);
}

/* Write the full address of the bucket `text`, with --endpoint, --region, --credentials and
 * --size. False: the reason is on stderr. */
bool cli_bucket(const struct cli_args *a, const char *text, char ret[S3_PLACE_BYTES]);

/* Find the mount to talk to: that of --mount, or the only one on this machine. If there is none or
 * more than one, this returns false, and the error on stderr lists them. */
bool cli_mount(const struct cli_args *a, char path[CLI_PATH_BYTES]);

/* Return the number of libraries that are mounted on this machine, and write the path of one. */
unsigned cli_only_mount(char path[CLI_PATH_BYTES]);

/* Find the mount that holds `path`. False: it is in none. */
bool cli_mount_of(const char *path, char ret[CLI_PATH_BYTES]);

/* Print why MNT/.vstack/NAME could not be read. */
void cli_fail_control(const char *mount, const char *name, int error);
/* Return the status of a mount; only the verdict "down" if it does not respond in time. If this
 * returns NULL, the reason is on stderr. */
struct vs_json *cli_read_status(const char *mount);
/* Read the whole text of MNT/.vstack/NAME; the caller frees it. If this returns NULL, the reason is
 * on stderr. */
char *cli_read_control(const char *mount, const char *name);
/* Read MNT/.vstack/NAME and parse it as JSON; the caller frees it. If this returns NULL, the reason
 * is on stderr. */
struct vs_json *cli_read_report(const char *mount, const char *name);
/* Get the state of the cluster that --cluster names (fs/admin/support/cluster_view.h), or else of
 * the mount. Returns the exit code; on 0 the caller frees *ret. */
int cli_read_state(const struct cli_args *a, struct vs_json **ret);
/* Load the cluster.json of --cluster, or that of the mount. Returns the exit code; `without` is
 * said when the mount belongs to no cluster. */
int cli_load_cluster(const struct cli_args *a, const char *without, struct cluster_json *ret);
/* Read the attribute user.vstack.NAME of a file; the caller frees *ret. Returns a negative errno.
 */
int cli_get_attr(const char *path, const char *name, char **ret);
/* The same for the file that a user named. If this returns NULL, the reason is on stderr. */
char *cli_read_attr(const char *path, const char *name);

/* Make a command for the mount, with pairs of keys and texts that end with NULL. A pair whose text
 * is NULL is left out. The caller frees it. */
struct vs_json *cli_request(const char *command, ...) __attribute__((sentinel));
/* Send a command to the mount and wait for its answer. Returns the exit code; on 0 the caller frees
 * the answer *ret, unless `ret` is NULL. */
int cli_command_ask(const char *mount, const struct vs_json *command, struct vs_json **ret);
/* The same in two steps, for commands that belong together: open MNT/.vstack/NAME, which returns a
 * descriptor, or -1 with the reason on stderr; then send any number of commands. */
int cli_open_control(const char *mount, const char *name, int flags);
int cli_control_ask(int fd, const char *mount, const struct vs_json *command, struct vs_json **ret);
/* Read the response to a command that was sent through `fd`. */
int cli_control_read(int fd, const char *mount, struct vs_json **ret);

/* Lock a data directory, so that nothing mounts it meanwhile. Returns a descriptor for the caller
 * to close. CLI_LOCK_NONE means that there is no lock file, so no mount has used this directory;
 * CLI_LOCK_TAKEN means that a mount uses it, and the error is on stderr. */
#define CLI_LOCK_NONE  (-2)
#define CLI_LOCK_TAKEN (-1)
int cli_lock_data(const char *dir);

/* Quote a path, where needed, so that a shell reads it as one word. Returns `text` itself or
 * `ret`. */
#define CLI_QUOTED_BYTES (4 * CLI_PATH_BYTES + 8)
const char *cli_quote(const char *text, char ret[CLI_QUOTED_BYTES]);

/* Return what a command in a message needs to reach the library of `a`: " --cluster FILE",
 * " --mount MNT" if there are several mounts, or "". */
#define CLI_OPTION_BYTES (CLI_QUOTED_BYTES + 16)
const char *cli_library_option(const struct cli_args *a, char ret[CLI_OPTION_BYTES]);

/* Print text that comes from names or paths to stdout, with control characters as \xNN, because
 * they could move the cursor of a terminal. */
void cli_print_escaped(const char *text);

/* Return a member of a report, or "-" or 0 if the report has no such member. */
const char *cli_text(const struct vs_json *report, const char *key);
unsigned long long cli_number(const struct vs_json *report, const char *key);
/* Write a number of bytes for people, such as "1.5 GiB". Returns `text`. */
#define CLI_SIZE_BYTES 32
const char *cli_size(uint64_t bytes, char text[CLI_SIZE_BYTES]);
/* Write a time in seconds since 1970, such as "2024-05-01 12:00:00 UTC". Returns `text`. */
const char *cli_date(int64_t seconds, char text[CLI_SIZE_BYTES]);
/* Print a report as JSON. Returns the exit code. */
int cli_print_json(const struct vs_json *report);

/* Return the exit code for the "state" of a report. A report without a known state gives 1 and an
 * error on stderr. */
int cli_state_code(const struct vs_json *report);
bool cli_state_is(const struct vs_json *report, const char *state);

/* Return whether a user can be asked: standard input is a terminal. */
bool cli_can_ask(void);
/* Ask "Continue? [y/N]" on standard error, and return whether the user agrees. */
bool cli_confirm(void);
/* Get consent to a loss that the caller has just described. --yes gives it, or else the user on a
 * terminal. Returns the exit code. */
int cli_require_consent(bool has_yes);

/* Print "vstackfs: " and the message to stderr. Returns 1, the exit code. */
int cli_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Fail because the answer about `subject`, a mount or a file, cannot be understood. Returns 1. */
int cli_fail_answer(const char *subject);

/* The mount point of `vstackfs web --cluster`, below the directory of the cluster. The folder
 * protects the mount, whose root has permissions of its own. */
#define WEB_MOUNT_FOLDER "/web-mount"
#define WEB_MOUNT_NAME   WEB_MOUNT_FOLDER "/films"
bool web_mount_is(const char *mountpoint);

#endif

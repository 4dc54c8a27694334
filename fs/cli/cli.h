/* cli: the commands of vstackfs other than mounting: one file each, and a table of them.
 *
 * A first argument without '/' is a command; everything else mounts. A command returns its exit
 * code: 0 only on success; 1 after one sentence on stderr that says what went wrong. Commands talk
 * to the mount through its own files (xattrs, .vstack/): they need no socket, and no rights beyond
 * access to those files. */
#ifndef VS_FS_CLI_CLI_H
#define VS_FS_CLI_CLI_H

#include "fs/command/command.h"

/* argv[0] is the name of the command. */
typedef int cli_fn(int argc, char **argv);

struct cli_command {
    const char *name;
    cli_fn *fn;
    const char *usage; /* one line of text */
};

/* The exit codes explained to users, with a newline at the end. */
extern const char cli_exit_codes[];

extern const struct cli_command cli_commands[]; /* The last entry has the name NULL. */

/* Return the command of this name, or NULL. */
const struct cli_command *cli_find(const char *word);

/* Run a command, or print its usage if `--help` is among the arguments. argv[0] is its name. */
int cli_run(const struct cli_command *command, int argc, char **argv);

cli_fn cli_alert, cli_backup, cli_bench, cli_cluster, cli_df, cli_doctor, cli_down, cli_drill,
    cli_fsck, cli_gc, cli_help, cli_info, cli_inbox, cli_key, cli_node, cli_nodes, cli_prices,
    cli_redundancy, cli_restore, cli_safe, cli_salvage, cli_status, cli_top, cli_umount, cli_up,
    cli_wait, cli_web, cli_web_cert, cli_web_link, cli_web_user;

/* Parse flags, which may stand anywhere before a "--", and up to CLI_ARGS_MAX other arguments.
 * Every command takes --json, --force and --mount; the other flags only if its usage names them. If
 * this returns false, the reason is on stderr. */
bool cli_parse(struct cli_args *a, int argc, char **argv);

/* For commands with one argument, a file: parse the arguments, and read the attribute
 * user.vstack.NAME of that file. The caller frees the text. If this returns NULL, the reason is on
 * stderr. */
char *cli_read_attr(struct cli_args *a, int argc, char **argv, const char *name);

/* Rename the old metadata directory `dir` and write its new name to `kept`, or "" if there was
 * none. Returns the exit code; if it is not 0, nothing was renamed. Afterwards call
 * cli_aside_settle(), where `made` says whether there is new metadata in `dir`. If not, the old
 * directory gets its name back. */
int cli_set_aside(const char *dir, char kept[CLI_PATH_BYTES]);
void cli_aside_settle(const char *dir, const char *kept, bool made);

#endif

/* cli: the commands of vstackfs: their table (fs/admin/commands/commands.c), and a function for
 * each.
 *
 * A command returns its exit code: 0 only on success; 1 after a message on stderr. Commands talk
 * to the mount through its own files (xattrs, .vstack/): they need no socket, and no rights beyond
 * access to those files. */
#ifndef VS_FS_ADMIN_COMMANDS_CLI_H
#define VS_FS_ADMIN_COMMANDS_CLI_H

#include "fs/admin/support/command.h"

#define CLI_NAME_BYTES 64

struct cli_command {
    const char *name; /* "status", or "node add", which follows the row of "node" */
    /* As help shows them. Their number is checked: "[X]" is optional, "..." repeats. */
    const char *operands;
    cli_fn *fn;                                   /* NULL if it has subcommands */
    const char *options;                          /* their names, separated by blanks */
    const char *summary, *description, *examples; /* see struct conf_command */
    const char *notes;
    const char *mix_up_advice; /* after too many operands: the command that was probably meant */
    const char *task;          /* starts a group of commands in the overview */
    const char *usual;         /* the subcommand that runs if none is given */
    bool operand_is_mount;     /* its one operand is the same as --mount */
    bool finds_mount;          /* it finds its mount by a path, so --mount may stay NULL */
    /* Refuse repeated options, and --json, --force and --mount unless they are listed. */
    bool is_strict;
    const struct conf_command *own; /* it has its own options and help, and main() runs it */
};

extern const struct cli_command cli_commands[]; /* The last entry has the name NULL. */

/* Return the command `word`, or that subcommand of `parent` unless it is NULL; or NULL. */
const struct cli_command *cli_find(const struct cli_command *parent, const char *word);
/* Return the last word of the name if `c` is a subcommand of `parent` (NULL: a command); or NULL.
 */
const char *cli_word_below(const struct cli_command *parent, const struct cli_command *c);
/* Report that cli_find() did not find `word`, and suggest the closest. Returns 1. */
int cli_fail_unknown(const struct cli_command *parent, const char *word);

/* A command in the form of common/os/conf.h. */
struct cli_syntax {
    struct conf_command command;
    char name[CLI_NAME_BYTES];
    struct conf_option options[CONF_OPTIONS_MAX + 1];
};
void cli_describe(const struct cli_command *c, struct cli_syntax *ret);

/* Parse a command line, where argv[0] is a command. Returns the command or subcommand to run, or
 * NULL after a message on stderr. */
const struct cli_command *cli_parse(struct cli_args *a, int argc, char **argv);
/* Parse and run it, or print its help if --help is among the arguments. */
int cli_run(int argc, char **argv);

/* Print the help of a command, or the overview if it is NULL. Returns 0. */
int cli_print_help(const struct cli_command *parent);
/* For shell completion, print the subcommands and options that can follow these words. */
int cli_complete(int argc, char **argv);

cli_fn cli_alert_test, cli_backup, cli_bench, cli_df, cli_doctor, cli_down, cli_drill, cli_fsck,
    cli_gc, cli_scrub, cli_help, cli_inbox_change, cli_inbox_ls, cli_inbox_watch, cli_info, cli_key,
    cli_node_add, cli_node_drain, cli_node_fault, cli_node_remove, cli_node_replace,
    cli_node_acknowledge, cli_node_use, cli_nodes, cli_prices, cli_redundancy_config,
    cli_redundancy_get, cli_redundancy_set, cli_restart, cli_restore, cli_safe, cli_salvage,
    cli_status, cli_top, cli_umount, cli_up, cli_wait, cli_web, cli_web_cert, cli_web_link,
    cli_web_user_add, cli_web_user_change, cli_web_user_list;
cli_fn cli_agent, cli_invite, cli_join, cli_setup;
cli_fn cli_user_change, cli_user_list;
cli_fn cli_export, cli_import, cli_mirror, cli_move;
cli_fn cli_trash, cli_trash_config, cli_undo;
cli_fn cli_folder;

/* folder_share.c. `folder` is a real path in `mount`. The results are exit codes. */
int cli_time_machine_check(const char *folder);
int cli_time_machine_share(const char *mount, const char *folder);

/* Set the scheme of a file or folder. `has_yes` allows single parity. Returns the exit code. */
int cli_redundancy_change(const char *path, const char *form, bool has_yes);

struct cli_restore {
    const struct mirror_encrypted *encrypted; /* the mirror that was mounted for this, or NULL */
    int64_t keep_s, overdue_s;                /* for the next run, as in struct mirror */
    struct vs_json **report; /* With --json, it takes the result in place of standard output. */
};

/* Copy the files of the mirror a->rest[0] into the library a->rest[1]. Returns the exit code. */
int cli_restore_mirror(const struct cli_args *a, struct cli_restore restore);

/* Print the member `trash` of a report in one line. */
void cli_trash_print_state(const struct vs_json *trash, const char *indent);

#endif

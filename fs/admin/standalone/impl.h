/* impl: what the files of standalone.h share. On failure `why` in the struct is a sentence. */
#ifndef VS_FS_ADMIN_STANDALONE_IMPL_H
#define VS_FS_ADMIN_STANDALONE_IMPL_H

#include "fs/admin/disks/list.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/samba.h"
#include "fs/admin/host/share_record.h"
#include "fs/admin/host/units.h"
#include "fs/admin/standalone/own_file.h"
#include "fs/admin/standalone/standalone.h"
#include "fs/admin/support/question.h"

#define STANDALONE_GROUP       MACHINE_GROUP
#define STANDALONE_WORD_BYTES  72
#define MIRROR_SERVICE         "vstack-mirror@main"
#define MIRROR_SETTINGS_FORMAT "SOURCE=%s\nDEST=%s\nOPTIONS=%s\n"
#define PAGE_ANY_ADDRESS       "0.0.0.0"
#define ANSWER_NONE            "none"
#define ANSWER_UNCHANGED       "unchanged"

/* The content of setup.conf (docs/FORMAT.md). "" means none. */
struct answers {
    char user[STANDALONE_WORD_BYTES];
    char share[STANDALONE_WORD_BYTES];
    char scheme[STANDALONE_WORD_BYTES]; /* of a new library, unless it is the default */
    char mirror[DISK_PATH_BYTES];
    unsigned mirror_hour;
    char pending[STANDALONE_NAMES_BYTES]; /* names of steps, separated by blanks */
};

/* Each is "" unless this run needs it. */
struct secrets {
    char password[QUESTION_ANSWER_BYTES];
    char passphrase[QUESTION_ANSWER_BYTES];
    char alert_url[QUESTION_ANSWER_BYTES];
};

/* What a mirror would take from the library. */
struct backup_survey {
    struct top_folder {
        char *name;
        uint64_t bytes;
        bool is_left_out; /* by the user's answer */
    } * folders;
    size_t count, cap;
    uint64_t bytes; /* with the files at the top */
};

struct standalone {
    const struct cli_args *args;
    bool may_ask;
    bool is_survey; /* for doctor, which must not wait for the mount */
    char host[STANDALONE_WORD_BYTES];
    char mount_conf[MACHINE_PATH_BYTES];
    char data[DISK_PATH_BYTES], mountpoint[DISK_PATH_BYTES];
    bool has_library;             /* when this run began */
    bool has_unfinished_creation; /* Its first mount was interrupted, and has stored nothing. */
    struct disk_list *disks;
    struct answers answers;
    struct secrets secrets;
    char key_file[MACHINE_PATH_BYTES];  /* to add to the options */
    unsigned page_port;                 /* to add to the options; 0: none */
    char forecast[2 * DISK_NOTE_BYTES]; /* capacity and fault tolerance of a new library */
    uint64_t capacity_bytes;            /* of a new library */
    bool is_too_small;                  /* for the files that are on its disks */
    bool had_mirror;                    /* when this run began */
    bool adds_turn;                     /* The former mirror's disk takes turns with the new one. */
    struct backup_survey backup;
    struct vs_json *former; /* the record of the former machine, or NULL */
    /* from that record, in place of an empty OPTIONS and SETUP_ADDED */
    char former_options[UNIT_VALUE_BYTES], former_added[UNIT_VALUE_BYTES];
    bool has_former_mirror; /* answers.mirror is from that record */
    const char *outcome;    /* of the current step, for people; NULL: nothing to say */
    bool has_sent_alert, has_joined_group;
    char why[VS_WHY_BYTES];
};

#define standalone_fail(s, ...) vs_explain(-EINVAL, (s)->why, __VA_ARGS__)
#define standalone_run(s, ...)  program_run(PROGRAM_ARGV(__VA_ARGS__), NULL, NULL, (s)->why)

/* One part of the machine. Only `name`, `differs` and `apply` are required. */
struct step {
    const char *name;  /* is stored */
    bool is_essential; /* No later step runs after its failure. */
    bool (*differs)(const struct standalone *s);
    void (*print_plan)(const struct standalone *s);
    void (*print_kept)(const struct standalone *s); /* the user's edits, also if it is not due */
    int (*prepare)(struct standalone *s);           /* writes what the mount reads at its start */
    int (*apply)(struct standalone *s);
};

extern const struct step step_library, step_accounts, step_nodes, step_group, step_defaults,
    step_samba, step_share, step_discovery, step_page, step_alerts, step_backup_folders,
    step_mirror, step_offsite, step_jellyfin, step_people, step_former, step_move;

/* ---- state.c ---- */

/* Read mount.conf, setup.conf and the data directory. `disks` is an empty list. */
struct standalone *standalone_new(const struct cli_args *a);
void standalone_free(struct standalone *s);
bool standalone_data_has(const struct standalone *s, const char *name);
/* Check that the path needs no quotes in the files of systemd and Samba. */
int standalone_check_path(struct standalone *s, const char *path);
int standalone_save_answers(struct standalone *s);
bool standalone_has_word(const char *words, const char *word);

/* ---- mount_settings.c: `name` is that of an option of the mount, without dashes ---- */

/* `ret_value` is NULL, or has DISK_PATH_BYTES. */
bool mount_option_find(const struct standalone *s, const char *name, char *ret_value);
bool mount_option_was_added(const struct standalone *s, const char *name);
/* Return whether it is neither there, nor was removed by the user. */
bool mount_option_is_due(const struct standalone *s, const char *name);
bool mount_settings_differ(const struct standalone *s);
void mount_settings_print_kept(const struct standalone *s);
int mount_settings_save(struct standalone *s);

/* ---- interview_*.c: the answers come from the options, or else from the terminal ---- */

int interview_disks(struct standalone *s);
/* Call this after disk_look_for_files(). It changes the content of the disks that may be parity. */
void interview_parity(struct standalone *s);
int interview_services(struct standalone *s);
/* Ask which folders to back up, if the mirror's disk cannot hold all. */
int interview_backup_folders(struct standalone *s);

/* ---- found_library.c ---- */

/* Return whether the disks hold a library that this machine has no metadata for. */
bool found_library_exists(const struct standalone *s);
/* Offer to mount its disks, and lead to `recover`. Returns the exit code. */
int found_library_mount(struct standalone *s);

/* ---- output.c ---- */

void standalone_print_line(const char *heading, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Return "sudo " if that has started this program, and otherwise "". */
const char *standalone_sudo(void);
/* Print the state of the library, and the next steps. Returns the exit code. */
int standalone_print_result(const struct standalone *s);

/* ---- what the steps know ---- */

/* Read the record of the former machine, if there is one, and take the answers from it. */
void former_load(struct standalone *s);
/* Return a member of that record, or "". A word is also fit to be the name of an account. */
const char *former_text(const struct vs_json *j, const char *name);
const char *former_word(const struct vs_json *j, const char *name);
void former_share_print_plan(const struct standalone *s);
int former_share_restore(struct standalone *s);
/* Return whether setup creates this user of the former machine if it is missing. */
bool accounts_restore_user(const struct standalone *s, const char *name);
/* Return whether an owner of files has another id than on the former machine, or will get one. */
bool accounts_need_renumbering(const struct standalone *s);
/* Return whether the next start of the mount has to renumber the files. */
bool accounts_await_renumbering(const struct standalone *s);
/* Set the forecast, the capacity and the scheme of a new library. */
int library_forecast(struct standalone *s);
/* Return the directory for the node of a mounted disk. */
const char *library_node_directory(const struct host_disk *d, char ret[MACHINE_PATH_BYTES]);
/* Return whether the group may write to the top of the mounted library. */
bool access_is_granted(const struct standalone *s);
/* Return whether the machine has Samba, and is to have a share. */
bool share_is_wanted(const struct standalone *s);
/* Save the file, check it, and have Samba's configuration include it. */
int samba_include(struct standalone *s, const struct own_file *f);
/* Write the packages that would announce the share, each after a blank. False: none is missing. */
bool discovery_find_missing(char ret[STANDALONE_WORD_BYTES]);
/* Write the IPv4 address of this machine in its network. False: it has none. */
bool discovery_find_address(char ret[STANDALONE_WORD_BYTES]);
bool group_has_member(const char *group_name, const char *user);
/* Set answers.share, if Samba is installed. */
int share_choose_name(struct standalone *s);
bool share_needs_password(const struct standalone *s);
int page_choose_port(struct standalone *s);
bool page_needs_password(const struct standalone *s);
/* False: setup has not made a page. */
bool page_find_url(const struct standalone *s, char ret[DISK_PATH_BYTES]);
void page_print_fingerprint(const struct standalone *s);
bool mirror_is_edited(const struct standalone *s);
bool mirror_encrypts(const struct standalone *s);
/* Return whether a new mirror would have plain copies of an encrypted library. */
bool mirror_must_decrypt(const struct standalone *s);
bool mirror_takes_turns(const struct standalone *s);
/* Return whether step_mirror may have written these options. */
bool mirror_options_are_own(const char *options);
/* Find the key file of an encrypted library. */
bool library_find_key_file(const struct standalone *s, char ret[DISK_PATH_BYTES]);
int offsite_check_answer(struct standalone *s);
bool alerts_file_has(const char *text);
const char *alerts_url_file(char ret[MACHINE_PATH_BYTES]);
/* Return whether the user has set up or removed the alerts in mount.conf. */
bool alerts_are_customized(const struct standalone *s);

#endif

/* vstackfs mirror SOURCE DEST: runs fs/admin/mirror/mirror.h, and prints its result. */
#include "fs/admin/mirror/mirror.h"
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "common/base/time_span.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include "fs/admin/standalone/mirror_turn.h"
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define UPLOAD_BYTES_PER_S  5000000 /* for an estimate: 40 Mbit/s */
#define UPLOAD_FILES_PER_S  50      /* Twelve at once, and each waits for two requests in turn. */
#define ONLY_ENCRYPTED_TEXT "--key-file and --prepare need an encrypted mirror; see --encrypt"
#define PASSES_MAX          100
#define TIME_S_MAX          (INT64_C(36500) * 86400)

struct command {
    struct mirror mirror;
    struct mirror_sources sources;
    struct mirror_encrypted *library;      /* `mirror.encrypted` */
    const char *destination;               /* the last operand */
    struct vs_json *events[MIRROR_EVENTS]; /* with --json */
    struct vs_json *restore;               /* with --json and --restore */
};

static const char *const event_words[MIRROR_EVENTS] = { "failed",  "busy",    "foreign", "damaged",
                                                        "expired", "planned", "inexact" };
static atomic_bool is_stopped;

static void stop(int signal_number)
{
    (void)signal_number;
    is_stopped = true;
}

static void on_event(struct mirror *m, enum mirror_event event, const char *path, const char *text)
{
    struct vs_json *list = vs_container_of(m, struct command, mirror)->events[event];

    if (list != NULL) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "path", path);
        vs_json_set_text(j, "reason", text);
        vs_json_add(list, j);
        return;
    }
    cli_print_escaped(path);
    printf(": %s: ", event_words[event]);
    cli_print_escaped(text);
    putchar('\n');
    fflush(stdout);
}

static int print_json(struct command *c, bool is_complete)
{
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();
    const struct mirror *m = &c->mirror;

    vs_json_set_bool(j, "complete", is_complete && !m->is_dry_run);
    vs_json_set_bool(j, "dry_run", m->is_dry_run);
    if (c->restore != NULL)
        vs_json_set(j, "restore", vs_take(&c->restore));
    if (m->hold != NULL)
        vs_json_set_text(j, "hold", m->hold);
    else if (m->frozen > 0)
        vs_json_set_text(j, "hold", MIRROR_TRASH_HOLD_TEXT);
    vs_json_set_u64(j, "frozen", m->frozen);
    if (m->snapshot[0] != '\0')
        vs_json_set_text(j, "snapshot", m->snapshot);
    vs_json_set_u64(j, "files", m->source.files);
    vs_json_set_u64(j, "bytes", m->source.bytes);
    vs_json_set_u64(j, "copied", m->copied);
    vs_json_set_u64(j, "written_bytes", m->written_bytes);
    vs_json_set_u64(j, "renamed", m->renamed);
    vs_json_set_u64(j, "removed", m->removed);
    vs_json_set_u64(j, "verified", m->verified);
    if (m->without_checksum > 0)
        vs_json_set_u64(j, "without_checksum", m->without_checksum);
    vs_json_set_u64(j, "expired_runs", m->expired);
    for (unsigned i = 0; i < MIRROR_EVENTS; i++)
        vs_json_set(j, event_words[i], vs_take(&c->events[i]));
    return cli_print_json(j);
}

static void print_text(const struct mirror *m, bool is_complete)
{
    char size[CLI_SIZE_BYTES];

    if (m->is_dry_run)
        fputs("dry run, nothing was changed: ", stdout);
    printf("%" PRIu64 " file%s: %" PRIu64 " copied (%s), %" PRIu64 " renamed, %" PRIu64
           " removed, %" PRIu64 " verified\n",
           m->source.files, m->source.files == 1 ? "" : "s", m->copied,
           cli_size(m->written_bytes, size), m->renamed, m->removed, m->verified);
    fflush(stdout);
    if (m->frozen > 0 && mirror_may_delete(m))
        (void)cli_fail("not complete: earlier copies that stay for now: %" PRIu64
                       "; " MIRROR_TRASH_HOLD_TEXT,
                       m->frozen);
    else if (m->events[MIRROR_FAILED] > m->no_space && mirror_may_delete(m))
        (void)cli_fail("not complete: the files that have failed keep their earlier copies");
    else if (!is_complete && !mirror_may_delete(m))
        (void)cli_fail("not complete, so deleting and replacing wait for a later run: %s",
                       m->hold != NULL ? m->hold
                       : is_stopped    ? "interrupted"
                                       : "see the errors above");
}

/* False: it is invalid. */
static bool parse_time(const char *text, int64_t *ret)
{
    if (text == NULL || vs_conf_seconds(text, TIME_S_MAX, ret) == 0)
        return true;
    (void)cli_fail("%s: not a time such as 12h or 30d", text);
    return false;
}

static void begin_command(struct command *c, const struct cli_args *a)
{
    const struct sigaction on_stop = { .sa_handler = stop, .sa_flags = SA_RESTART | SA_RESETHAND };

    sigaction(SIGINT, &on_stop, NULL);
    sigaction(SIGTERM, &on_stop, NULL);
    for (unsigned i = 0; a->json && i < MIRROR_EVENTS; i++)
        c->events[i] = vs_json_array();
}

static int end_command(struct command *c, const struct cli_args *a, int code)
{
    if (a->json)
        code |= print_json(c, code == 0);
    mirror_close(&c->mirror);
    return code == 0 && c->mirror.events[MIRROR_DAMAGED] > 0 ? CLI_DEGRADED : code;
}

/* A hold has its own place in the status, and an interrupted run continues next time. */
static void record_outcome(const struct command *c, bool has_run, int code)
{
    const struct mirror *m = &c->mirror;
    const bool only_waits = m->events[MIRROR_FAILED] == 0 && (m->hold != NULL || m->frozen > 0);
    const char *failure = NULL;

    if (m->is_dry_run || m->is_called_off || is_stopped)
        return;
    if (!has_run)
        failure = "refused";
    else if (m->no_space > 0)
        failure = "full";
    else if (code != 0 && !only_waits)
        failure = "failed";
    mirror_record_failure(c->sources.top, c->destination, failure);
}

/* Begin another pass with the totals so far. `options` is the mirror before the first one. */
static void reset_for_next_pass(struct command *c, const struct mirror *options)
{
    static const enum mirror_event repeated[] = { MIRROR_FAILED, MIRROR_BUSY, MIRROR_FOREIGN,
                                                  MIRROR_INEXACT };
    struct mirror *m = &c->mirror, next = *options;

    next.adopts = next.is_first_pass = false;
    next.copied = m->copied;
    next.written_bytes = m->written_bytes;
    next.renamed = m->renamed;
    next.removed = m->removed;
    next.expired = m->expired;
    next.events[MIRROR_DAMAGED] = m->events[MIRROR_DAMAGED];
    mirror_close(m);
    *m = next;
    for (size_t i = 0; i < sizeof(repeated) / sizeof(repeated[0]); i++)
        if (c->events[repeated[i]] != NULL) {
            vs_json_free(c->events[repeated[i]]);
            c->events[repeated[i]] = vs_json_array();
        }
}

static void announce_first_upload(const struct mirror *m)
{
    const uint64_t bytes_per_s = m->bytes_per_s > 0 ? m->bytes_per_s : UPLOAD_BYTES_PER_S;
    const uint64_t left = m->source.bytes > m->target.bytes ? m->source.bytes - m->target.bytes : 0;
    const uint64_t files =
        m->source.files > m->target.files ? m->source.files - m->target.files : 0;
    const uint64_t seconds = left / bytes_per_s + files / UPLOAD_FILES_PER_S + 1;
    char size[CLI_SIZE_BYTES], span[TIME_SPAN_BYTES];

    if (m->is_dry_run || left == 0 || cli_number(m->record, "completed_s") > 0)
        return;
    (void)cli_fail("the first upload of %s takes about %s at %.3g Mbit/s; after an interruption, "
                   "the next run continues it",
                   cli_size(left, size), time_span_text(seconds, span),
                   (double)bytes_per_s * 8 / 1e6);
}

/* Returns the exit code. */
static int open_pass(struct command *c)
{
    struct mirror *m = &c->mirror;

    return mirror_open_source(m) ||
           mirror_open_destination(m, c->library != NULL ? MIRROR_ENCRYPTED_MOUNT : c->destination);
}

/* --verify has read every copy already. */
static bool must_seek_losses(const struct command *c)
{
    const struct mirror *m = &c->mirror;

    return c->library != NULL && !m->is_dry_run && !m->seeks_losses &&
           mirror_encrypted_may_lack_chunks(c->library, &is_stopped) && !m->verifies;
}

/* A pass frees space only at its end, so on a full disk another follows as long as that helps.
 * Another one also replaces the copies of which an encrypted library has lost chunks. */
static int update(struct command *c, const struct cli_args *a)
{
    struct mirror options = c->mirror;
    struct mirror *m = &c->mirror;
    bool has_run;
    int code;

    begin_command(c, a);
    for (unsigned pass = 1;; pass++) {
        const uint64_t freed_before = m->removed + m->expired;

        has_run = open_pass(c) == 0;
        if (has_run && pass == 1 && mirror_is_in_bucket(c->destination))
            announce_first_upload(m);
        code = has_run ? mirror_run(m) : 1;
        if (has_run && m->no_space == 0 && must_seek_losses(c))
            options.seeks_losses = true;
        else if (m->no_space == 0 || m->removed + m->expired == freed_before || pass >= PASSES_MAX)
            break;
        reset_for_next_pass(c, &options);
    }
    if (has_run && !a->json)
        print_text(m, code == 0);
    if (m->no_space > 0)
        mirror_advise_on_space(m);
    record_outcome(c, has_run, code);
    return end_command(c, a, code);
}

static int update_encrypted(struct command *c, const struct cli_args *a)
{
    struct mirror_encrypted library;
    int code = mirror_encrypted_open(&library, a, c->destination, c->sources.top);

    c->mirror.encrypted = c->library = &library;
    c->mirror.is_called_off = library.is_in_use;
    if (code != 0) {
        record_outcome(c, false, code);
    } else if (!a->prepare) {
        code = update(c, a);
        mirror_encrypted_report(&library);
    }
    mirror_encrypted_close(&library);
    c->mirror.encrypted = c->library = NULL;
    return code;
}

static int update_folders(struct command *c, const struct cli_args *a)
{
    const bool encrypts = mirror_wants_encryption(a, a->rest[0], c->destination);
    int code = mirror_sources_open(a->rest, (unsigned)a->rest_count - 1, c->destination, encrypts,
                                   &c->sources);

    if (code == 0 && !encrypts && (a->key_file != NULL || a->prepare))
        code = cli_fail("%s: " ONLY_ENCRYPTED_TEXT, c->destination);
    if (code == 0)
        code = encrypts ? update_encrypted(c, a) : update(c, a);
    else
        record_outcome(c, false, code);
    mirror_sources_close(&c->sources);
    return code;
}

static int update_in_turn(struct command *c, const struct cli_args *a)
{
    struct mirror_turn turn = { .mount_point = c->destination };
    int code = mirror_turn_begin(&turn);

    if (code == MIRROR_TURN_ABSENT)
        return 0;
    if (code != 0) {
        mirror_record_failure(a->rest[0], c->destination, "refused");
        return code;
    }
    code = update_folders(c, a);
    mirror_turn_end(&turn, code);
    return code;
}

static int verify_alone(struct command *c, const struct cli_args *a)
{
    struct mirror *m = &c->mirror;
    int code;

    begin_command(c, a);
    code = mirror_verify_alone(m, a->rest[0]);
    if (!a->json && m->source.first != NULL)
        printf("files: %" PRIu64 " verified, %" PRIu64 " damaged or missing, %" PRIu64
               " without a checksum\n",
               m->verified, m->events[MIRROR_DAMAGED], m->without_checksum);
    if (!a->json && m->events[MIRROR_DAMAGED] + m->without_checksum > 0)
        puts("with SOURCE before DEST, this command replaces such copies, and adds checksums");
    return end_command(c, a, code);
}

/* Its JSON has the members of a run, although it makes none. */
static int restore(struct command *c, const struct cli_args *a)
{
    struct mirror *m = &c->mirror;
    struct cli_restore options = { .encrypted = m->encrypted,
                                   .keep_s = m->keep_s,
                                   .overdue_s = m->overdue_s,
                                   .report = &c->restore };
    int code;

    if (m->is_keep_in_minutes && !m->is_confirmed) {
        (void)cli_fail("warning: --keep is ignored; if you meant minutes, add --yes");
        options.keep_s = 0;
    }
    begin_command(c, a);
    code = cli_restore_mirror(a, options);
    m->source.files = cli_number(c->restore, "files");
    m->source.bytes = cli_number(c->restore, "bytes");
    m->verified = cli_number(c->restore, "verified");
    if (a->json && print_json(c, code == 0 || code == CLI_DEGRADED) != 0)
        return 1;
    return code;
}

static int restore_encrypted(struct command *c, struct cli_args *a)
{
    struct mirror_encrypted library;
    int code = mirror_encrypted_open(&library, a, a->rest[0], a->rest[1]);

    c->mirror.encrypted = &library;
    a->rest[0] = MIRROR_ENCRYPTED_MOUNT;
    if (code == 0)
        code = restore(c, a);
    mirror_encrypted_close(&library);
    c->mirror.encrypted = NULL;
    return code;
}

/* Return what is wrong with the combination of arguments, or NULL. */
static const char *usage_error(const struct cli_args *a)
{
    const char *mirror = a->rest[a->restore ? 0 : a->rest_count - 1];
    const bool has_address =
        a->bucket.endpoint != NULL || a->bucket.keys != NULL || a->bucket.region != NULL;
    const bool is_encrypted = mirror_is_in_bucket(mirror) || mirror_disk_is_encrypted(mirror);
    const bool updates = a->rest_count > 1 && !a->restore && !a->forget;

    if (!mirror_is_in_bucket(mirror) && has_address)
        return "--endpoint, --credentials and --region need a mirror in s3://BUCKET/PREFIX";
    if (!is_encrypted && !updates && a->key_file != NULL)
        return ONLY_ENCRYPTED_TEXT;
    if (!is_encrypted && a->force)
        return "--force is only for an encrypted mirror that has lost files; nothing was changed";
    if (is_encrypted && a->rest_count == 1)
        return "an encrypted mirror needs a directory of its library too";
    if (a->encrypt && a->plain)
        return "give either --encrypt or --plain; nothing was changed";
    if ((a->prepare || a->take_turns) && (!updates || a->dry_run))
        return "--prepare and --take-turns are only for a run; nothing was changed";
    if (a->take_turns && mirror_is_in_bucket(mirror))
        return "--take-turns is only for a disk; nothing was changed";
    if (a->forget && (a->dry_run || a->restore))
        return "--forget does not go with --dry-run or --restore; nothing was changed";
    if (a->only_damaged && !a->restore)
        return "--damaged needs --restore; nothing was changed";
    if (a->rest_count > 2 && a->restore)
        return "--restore takes one mirror and one directory of a library; nothing was changed";
    if (a->rest_count == 1 && (!a->verify || a->restore || a->forget))
        return "missing DEST; usage: vstackfs mirror SOURCE DEST";
    return NULL;
}

int cli_mirror(struct cli_args *a)
{
    struct command c = { .mirror = { .verifies = a->verify,
                                     .is_new = a->is_new,
                                     .adopts = a->adopt,
                                     .is_dry_run = a->dry_run,
                                     .is_confirmed = a->yes,
                                     .may_decrypt = a->plain,
                                     .takes_turns = a->take_turns,
                                     .is_first_pass = true,
                                     .sources = &c.sources,
                                     .bytes_per_s = a->bwlimit,
                                     .report = on_event,
                                     .source.is_stopped = &is_stopped } };
    struct mirror *m = &c.mirror;
    char bucket[S3_PLACE_BYTES];

    c.destination = a->rest[a->rest_count - 1];
    if (mirror_is_in_bucket(c.destination)) /* The library knows it by one name. */
        c.destination = mirror_bucket_name(c.destination, bucket);
    if (a->overdue != NULL && strcmp(a->overdue, "never") == 0)
        m->overdue_s = MIRROR_NEVER;
    else if (!parse_time(a->overdue, &m->overdue_s))
        return 2;
    if (!parse_time(a->keep, &m->keep_s))
        return 2;
    m->is_keep_in_minutes = a->keep != NULL && strchr(a->keep, 'm') != NULL;
    if (usage_error(a) != NULL) {
        (void)cli_fail("%s", usage_error(a));
        return 2;
    }
    if (a->forget)
        return mirror_forget(a->rest[0], c.destination);
    if (a->rest_count == 1)
        return verify_alone(&c, a);
    if (!a->restore)
        return a->take_turns ? update_in_turn(&c, a) : update_folders(&c, a);
    if (mirror_is_in_bucket(a->rest[0]) || mirror_disk_is_encrypted(a->rest[0]))
        return restore_encrypted(&c, a);
    return restore(&c, a);
}

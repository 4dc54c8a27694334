/* world: a simulated library, its trash, and the truth about both (docs/internals/RETENTION.md).
 *
 * Each activity says what the content that it removes is worth. Only the oracles read that; the
 * keeper gives the rules what a real one could find out. */
#ifndef VS_TESTS_RETENTION_WORLD_H
#define VS_TESTS_RETENTION_WORLD_H

#include "common/base/rand.h"
#include "meta/retention/examine.h"
#include "meta/retention/mass.h"
#include "tests/retention/year.h"
#include <sys/queue.h>

#define FOR_EACH TAILQ_FOREACH /* a name that .clang-format knows */

#define KB          UINT64_C(1000)
#define MB          (1000 * KB)
#define GB          (1000 * MB)
#define MINUTE_MS   UINT64_C(60000)
#define HOUR_S      RETENTION_HOUR_S
#define DAY_S       RETENTION_DAY_S
#define TICK_S      900
#define START_S     (20000 * DAY_S)
#define KEPT_DAYS   365
#define FILES_MAX   400000 /* that have ever existed */
#define FOLDERS_MAX 20000

enum top_name { FAMILY, FILMS, TV, ARCHIVE, STUDIO, BACKUPS, SUBTITLES, CAMERA, DASHCAM, TOPS };

enum worth {
    WORTH_NOTHING,
    WORTH_UNCLEAR,    /* a draft, or a segment of a ring: it may go at once, or be a last copy */
    WORTH_SUPERSEDED, /* A better version has replaced it. */
    WORTH_KEEPING,    /* It is a last copy unless other files have the same content. */
};

enum writer { BY_OWNER, BY_RECORDER, BY_SONARR, BY_REPAIR };

struct file {
    char name[32];
    struct retention_candidate is;
    struct folder *folder;
    struct file *original; /* the first file with this content, which has the next four */
    LIST_HEAD(, file) copies;
    unsigned trashed_copies;
    bool is_superseded;
    int64_t content_left_running_s;
    struct file *next_version; /* has overwritten it */
    struct file *cipher;       /* The incident has put this in its place. */
    unsigned replacements;
    bool is_present, is_housekeeping, is_overwrite;
    TAILQ_ENTRY(file) in_folder, in_top;
    LIST_ENTRY(file) in_copies;

    /* In the trash: */
    struct retention_record record;
    struct retention_item item;
    int64_t retry_s;
    bool is_trashed, has_alarm;
    TAILQ_ENTRY(file) in_queue;

    /* For the oracles: */
    enum worth worth;
    bool is_victim, is_garbage;
    int64_t left_running_s, reported_s;
};
TAILQ_HEAD(file_list, file);

struct folder {
    struct top *top;
    struct file_list files;
    struct retention_flow flow;
    bool is_dated, is_cache;
};

struct top {
    enum retention_policy policy;
    struct file_list written_here; /* the oldest first */
    struct file **files;           /* also those that have left */
    size_t file_count, file_cap;
    struct retention_tally present;
    struct retention_stock stock;
    struct retention_flow flow;
    uint64_t own_trash_bytes;
    unsigned open_alarms; /* a bit for each enum retention_hold */
};

struct world {
    const struct year_setting *setting;
    struct year_result *result;
    struct vs_rand rand;
    int64_t now_s, running_s;
    uint64_t capacity_bytes, disk_bytes, present_bytes, trash_bytes;
    uint64_t scratch_bytes; /* of a repair or download */
    struct file *files;
    struct folder *folders;
    size_t file_count, folder_count;
    struct top tops[TOPS];
    bool is_in_incident; /* What leaves now is a victim. */

    /* keeper.c */
    struct retention_ledger ledger;
    struct retention_stock stock;
    struct file_list queues[RETENTION_CLASSES], held;
    size_t received_count; /* of `files` */
    uint64_t hurried_seq;  /* the last record that was tried before its time */

    /* oracles.c */
    int64_t read_s, first_damage_s, refusal_checked_s;
    bool has_incident_alarm;

    /* household.c */
    struct folder **seasons, *box_set, *cache, *camera_day, *desk, *dashcam, *archive_top,
        *weddings;
    struct file *project[4];
    int64_t project_s;
    unsigned slow_ring_segments, previews;

    /* incidents.c */
    struct file **victims;
    size_t victim_count, victims_done;
};

/* ---- library.c ---- */

uint64_t random_between(struct world *w, uint64_t low, uint64_t high);
uint64_t free_bytes(const struct world *w);
struct folder *folder_new(struct world *w, enum top_name top);
/* New content of about this size and duration, written now. */
struct retention_file content_new(struct world *w, enum retention_format format, uint64_t bytes,
                                  uint64_t duration_ms);
/* Add a file without asking for space. A `name` that begins with a dot follows a unique number. */
struct file *file_place(struct world *w, struct folder *folder, const char *name,
                        struct retention_file content, struct file *same_as);
bool space_obtain(struct world *w, uint64_t bytes, enum writer writer);
/* These two return NULL if there is no space. `same_as` is NULL for new content. */
struct file *file_write(struct world *w, struct folder *folder, const char *name,
                        struct retention_file content, struct file *same_as, enum writer writer);
struct file *file_overwrite(struct world *w, struct file *old, enum worth worth,
                            struct retention_file content, struct file *same_as,
                            enum writer writer);
void file_delete(struct world *w, struct file *f, enum worth worth);
/* Remove it without the trash, as `export --move` does. */
void file_discard(struct world *w, struct file *f);
struct file *file_find(struct folder *folder, const char *name);
/* Pick a present file. NULL: none was found. */
struct file *file_pick(struct world *w, enum top_name top, enum retention_format format);

/* ---- keeper.c ---- */

void keeper_log(struct world *w, struct file *f);
void keeper_turn(struct world *w);
void keeper_make_room(struct world *w, uint64_t bytes);
uint64_t keeper_df_bytes(struct world *w, enum top_name top);
/* The commands that end an alarm. */
void keeper_restore_victims(struct world *w);
void keeper_release(struct world *w);

/* ---- oracles.c ---- */

void oracle_check_purge(struct world *w, const struct file *f);
void oracle_check_report(struct world *w, struct retention_tally stated,
                         struct retention_tally real);
void oracle_check_refusal(struct world *w, uint64_t bytes, enum writer writer);
void oracle_note_alarm(struct world *w, const struct file *trigger, enum retention_hold hold);
void oracle_check_end(struct world *w);

/* ---- household.c ---- */

void household_move_in(struct world *w);
void household_live(struct world *w);
void household_record(struct world *w);
/* One of the acts that cannot be told from damage. */
#define HOUSEHOLD_RARE_ACTS 3
void household_act_rarely(struct world *w, unsigned act);

/* ---- incidents.c ---- */

bool incident_is_ransomware(unsigned incident);
void incident_begin(struct world *w);
void incident_continue(struct world *w, int64_t elapsed_s);

#endif

/* keeper: the caller that meta/retention/retention.h describes. It decides nothing. */
#include "tests/retention/world.h"

#include "common/base/assert.h"
#include "meta/retention/purge.h"
#include "meta/retention/report.h"

#define CANDIDATES_MAX 512
#define VERSIONS_MAX   4
#define PAGE_ITEMS     8
#define LISTED_S       (20 * DAY_S) /* longer than a week and a holiday */

/* ---- the queues ---- */

static struct file_list *queue_of(struct world *w, const struct file *f)
{
    return f->item.hold == RETENTION_HOLD_NONE ? &w->queues[f->item.class] : &w->held;
}

static void enqueue(struct world *w, struct file *f)
{
    struct file_list *queue = queue_of(w, f);
    struct file *before = TAILQ_LAST(queue, file_list);

    while (queue != &w->held && before != NULL && before->item.since_s > f->item.since_s)
        before = TAILQ_PREV(before, file_list, in_queue);
    if (before != NULL)
        TAILQ_INSERT_AFTER(queue, before, f, in_queue);
    else
        TAILQ_INSERT_HEAD(queue, f, in_queue);
    retention_ledger_add(&w->ledger, &f->item);
    if (f->item.class != RETENTION_ROUTINE)
        f->folder->top->own_trash_bytes += f->item.bytes;
}

static void dequeue(struct world *w, struct file *f)
{
    TAILQ_REMOVE(queue_of(w, f), f, in_queue);
    retention_ledger_remove(&w->ledger, &f->item);
    if (f->item.class != RETENTION_ROUTINE)
        f->folder->top->own_trash_bytes -= f->item.bytes;
}

static void enqueue_unexamined(struct world *w, struct file *f)
{
    f->item = (struct retention_item){ .bytes = f->record.bytes, .since_s = w->now_s };
    f->retry_s = retention_examine_time(&f->record);
    enqueue(w, f);
}

static void stock_remove(struct retention_stock *s, const struct retention_item *item)
{
    if (item->is_in_stock)
        retention_window_remove(&s->all, item->since_s, item->bytes);
    if (item->is_media)
        retention_window_remove(&s->media, item->since_s, item->bytes);
}

static void leave_stock(struct world *w, struct file *f)
{
    stock_remove(&f->folder->top->stock, &f->item);
    stock_remove(&w->stock, &f->item);
    f->item.is_in_stock = f->item.is_media = false;
}

static void take_from_trash(struct world *w, struct file *f)
{
    dequeue(w, f);
    leave_stock(w, f);
    f->is_trashed = false;
    f->original->trashed_copies--;
    w->trash_bytes -= f->item.bytes;
}

static enum retention_policy policy_of(const struct folder *folder)
{
    return folder->is_cache ? RETENTION_POLICY_CACHE : folder->top->policy;
}

void keeper_log(struct world *w, struct file *f)
{
    f->record = (struct retention_record){ .seq = ++w->result->records,
                                           .bytes = f->is.file.size,
                                           .left_s = w->now_s,
                                           .file = f->is.file,
                                           .policy = policy_of(f->folder),
                                           .replacements = f->replacements,
                                           .is_housekeeping = f->is_housekeeping };
    f->is_trashed = true;
    f->original->trashed_copies++;
    w->trash_bytes += f->record.bytes;
    enqueue_unexamined(w, f);
}

/* ---- examining and holding ---- */

static struct retention_flow *find_recorder(struct folder *folder, int64_t time_s)
{
    if (!folder->is_dated && retention_flow_is_recorder(&folder->flow, time_s))
        return &folder->flow;
    return retention_flow_is_recorder(&folder->top->flow, time_s) ? &folder->top->flow : NULL;
}

static int64_t oldest_written(const struct folder *folder, const struct retention_flow *recorder)
{
    const struct file *f = TAILQ_FIRST(&folder->top->written_here);
    int64_t oldest_s = INT64_MAX;

    if (recorder != &folder->flow)
        return f != NULL ? f->is.file.written_s : INT64_MAX;
    FOR_EACH (f, &folder->files, in_folder) {
        if (retention_is_written_here(&f->is.file) && f->is.file.written_s < oldest_s)
            oldest_s = f->is.file.written_s;
    }
    return oldest_s;
}

static size_t list_candidates(const struct file *lost, struct file **ret)
{
    struct file *f = lost->next_version;
    size_t count = 0;

    for (; f != NULL && f->is_trashed && count < VERSIONS_MAX; f = f->next_version)
        ret[count++] = f;
    f = TAILQ_LAST(&lost->folder->files, file_list);
    for (; f != NULL; f = TAILQ_PREV(f, file_list, in_folder)) {
        if (count == CANDIDATES_MAX || f->is.arrived_s < lost->record.left_s - RETENTION_MONTH_S)
            break;
        ret[count++] = f;
    }
    return count;
}

static struct retention_verdict examine_file(struct world *w, struct file *f, bool is_space_missing)
{
    static struct retention_candidate candidates[CANDIDATES_MAX];
    struct file *files[CANDIDATES_MAX], *copy = LIST_FIRST(&f->original->copies);
    struct retention_facts facts = { .candidates = candidates,
                                     .is_space_missing = is_space_missing };
    struct retention_recorder recorder = { .flow = find_recorder(f->folder, f->record.left_s) };
    struct retention_twin twin;

    facts.candidate_count = list_candidates(f, files);
    for (size_t n = 0; n < facts.candidate_count; n++)
        candidates[n] = files[n]->is;
    if (recorder.flow != NULL) {
        recorder.oldest_written_s = oldest_written(f->folder, recorder.flow);
        recorder.df_bytes = keeper_df_bytes(w, (enum top_name)(f->folder->top - w->tops));
        recorder.capacity_bytes = w->capacity_bytes;
        facts.recorder = &recorder;
    }
    if (copy != NULL) {
        twin =
            (struct retention_twin){ copy->is.file, policy_of(copy->folder), copy->is_housekeeping,
                                     find_recorder(copy->folder, w->now_s) != NULL };
        facts.twin = &twin;
    }

    const struct retention_verdict v = retention_examine(&f->record, &facts, &w->ledger, w->now_s);

    if (v.successor != NULL)
        files[v.successor - candidates]->is.is_taken = true;
    w->result->examinations++;
    return v;
}

/* `top` is NULL for the whole library. */
static void hold_mass_change(struct world *w, const struct top *top, const struct file *trigger)
{
    struct file *f = TAILQ_LAST(&w->queues[RETENTION_LAST_COPY], file_list), *before;

    for (; f != NULL && f->item.since_s >= retention_stock_begin(w->now_s); f = before) {
        before = TAILQ_PREV(f, file_list, in_queue);
        if (top != NULL && f->folder->top != top)
            continue;
        dequeue(w, f);
        f->item.hold = RETENTION_HOLD_MASS_CHANGE;
        f->has_alarm = true;
        enqueue(w, f);
    }
    oracle_note_alarm(w, trigger, RETENTION_HOLD_MASS_CHANGE);
}

static void count_stock(struct world *w, const struct file *f)
{
    struct top *top = f->folder->top;
    struct retention_tally library = { .bytes = w->present_bytes };

    retention_stock_add(&top->stock, &f->item);
    retention_stock_add(&w->stock, &f->item);
    if (!retention_stock_is_mass(&w->stock, (struct retention_tally){ 0 }, w->now_s))
        return;
    for (size_t n = 0; n < TOPS; n++)
        library.files += w->tops[n].present.files;
    if (retention_stock_is_mass(&top->stock, top->present, w->now_s))
        hold_mass_change(w, top, f);
    else if (retention_stock_is_mass(&w->stock, library, w->now_s))
        hold_mass_change(w, NULL, f);
}

static void examine_record(struct world *w, struct file *f, bool is_space_missing)
{
    const struct retention_verdict v = examine_file(w, f, is_space_missing);

    f->retry_s = v.retry_s;
    if (v.item.class == RETENTION_UNEXAMINED)
        return;
    dequeue(w, f);
    f->item = v.item;
    f->has_alarm = v.is_alarm;
    enqueue(w, f);
    if (v.is_alarm)
        oracle_note_alarm(w, f, v.item.hold);
    if (v.item.class == RETENTION_LAST_COPY)
        count_stock(w, f);
}

static void examine_new_records(struct world *w)
{
    struct file *f = TAILQ_FIRST(&w->queues[RETENTION_UNEXAMINED]), *next;

    for (; f != NULL; f = next) {
        next = TAILQ_NEXT(f, in_queue);
        if (f->retry_s <= w->now_s)
            examine_record(w, f, false);
    }
}

static void receive_new_files(struct world *w)
{
    for (; w->received_count < w->file_count; w->received_count++) {
        struct file *f = &w->files[w->received_count];

        if (f->is.arrived_s > w->now_s - RETENTION_SETTLE_S)
            return;
        if (f->is.is_taken || f->is_overwrite)
            continue;
        retention_flow_receive(&f->folder->top->flow, &f->is.file);
        if (!f->folder->is_dated)
            retention_flow_receive(&f->folder->flow, &f->is.file);
    }
}

/* ---- reporting and purging ---- */

static struct retention_space space_of(const struct world *w, uint64_t wanted_bytes)
{
    return (struct retention_space){ w->capacity_bytes, free_bytes(w), w->disk_bytes,
                                     wanted_bytes };
}

static void list_in_report(struct world *w, struct file *f, struct retention_tally *listed)
{
    if (f->item.class != RETENTION_LAST_COPY || f->reported_s != 0)
        return;
    f->reported_s = w->now_s;
    retention_tally_add(listed, f->item.bytes);
}

static void report_if_due(struct world *w)
{
    const struct retention_space space = space_of(w, 0);
    struct file *f = TAILQ_FIRST(&w->queues[RETENTION_LAST_COPY]);
    const struct retention_report report =
        retention_report_of(&w->ledger, &space, KEPT_DAYS, f != NULL ? &f->item : NULL, w->now_s);
    struct retention_tally listed = { 0 };

    if (!report.is_due)
        return;
    f = TAILQ_LAST(&w->queues[RETENTION_LAST_COPY], file_list);
    for (; f != NULL && f->item.since_s > w->now_s - LISTED_S;
         f = TAILQ_PREV(f, file_list, in_queue))
        list_in_report(w, f, &listed);
    FOR_EACH (f, &w->held, in_queue)
        list_in_report(w, f, &listed);
    oracle_check_report(w, report.new_last_copies, listed);
    retention_ledger_note_report(&w->ledger, w->now_s);
}

static void purge_file(struct world *w, struct file *f)
{
    take_from_trash(w, f);
    oracle_check_purge(w, f);
}

static void purge(struct world *w, uint64_t wanted_bytes)
{
    const struct retention_settings settings = { .days = KEPT_DAYS };
    struct retention_item items[RETENTION_CLASSES * PAGE_ITEMS];
    struct file *files[RETENTION_CLASSES * PAGE_ITEMS];
    struct retention_plan plan;

    do {
        const struct retention_space space = space_of(w, wanted_bytes);
        struct retention_page pages[RETENTION_CLASSES] = { 0 };

        for (size_t c = RETENTION_ROUTINE; c < RETENTION_CLASSES; c++) {
            struct file *f = TAILQ_FIRST(&w->queues[c]);

            pages[c].items = &items[c * PAGE_ITEMS];
            for (; f != NULL && pages[c].count < PAGE_ITEMS; f = TAILQ_NEXT(f, in_queue)) {
                files[c * PAGE_ITEMS + pages[c].count] = f;
                items[c * PAGE_ITEMS + pages[c].count++] = f->item;
            }
            pages[c].has_more = f != NULL;
        }
        retention_plan_purge(&w->ledger, &space, &settings, pages, w->now_s, &plan);
        VS_ASSERT(plan.count > 0 || !plan.has_more);
        for (size_t n = 0; n < plan.count; n++)
            purge_file(w, files[plan.purges[n].item - items]);
    } while (plan.has_more);
}

void keeper_make_room(struct world *w, uint64_t bytes)
{
    struct file *f, *next;

    purge(w, bytes);
    f = TAILQ_FIRST(&w->queues[RETENTION_UNEXAMINED]);
    for (; f != NULL && free_bytes(w) < bytes && w->hurried_seq < w->result->records; f = next) {
        next = TAILQ_NEXT(f, in_queue);
        if (f->record.seq <= w->hurried_seq)
            continue;
        w->hurried_seq = f->record.seq;
        if (find_recorder(f->folder, f->record.left_s) == NULL)
            continue;
        examine_record(w, f, true);
        purge(w, bytes);
    }
}

void keeper_turn(struct world *w)
{
    examine_new_records(w);
    receive_new_files(w);
    report_if_due(w);
    purge(w, 0);
}

uint64_t keeper_df_bytes(struct world *w, enum top_name top)
{
    const struct top *t = &w->tops[top];

    if (t->policy == RETENTION_POLICY_NO_HOLD || retention_flow_is_recorder(&t->flow, w->now_s))
        return retention_recorder_df_bytes(&w->ledger, free_bytes(w), t->own_trash_bytes, w->now_s);
    return retention_df_bytes(&w->ledger, free_bytes(w));
}

/* ---- commands ---- */

void keeper_restore_victims(struct world *w)
{
    for (size_t n = w->victims_done; n-- > 0;) {
        struct file *f = w->victims[n];

        if (!f->is_trashed || !f->is_victim)
            continue;
        if (f->cipher != NULL && f->cipher->is_present)
            file_discard(w, f->cipher);
        take_from_trash(w, f);
        file_place(w, f->folder, f->name, f->is.file, f)->is.is_taken = true;
    }
}

void keeper_release(struct world *w)
{
    struct file *f = TAILQ_FIRST(&w->held), *next;

    for (; f != NULL; f = next) {
        next = TAILQ_NEXT(f, in_queue);
        if (!f->has_alarm)
            continue;
        dequeue(w, f);
        leave_stock(w, f);
        f->item.hold = RETENTION_HOLD_NONE;
        f->has_alarm = false;
        enqueue(w, f);
    }
    for (size_t n = 0; n < TOPS; n++) {
        w->tops[n].open_alarms = 0;
    }
}

/* advice: chooses the most urgent fact, and says it. */
#include "fs/report/advice.h"
#include "meta/client/metas_ask.h"
#include <stdio.h>
#include <string.h>

#define ADVICE_STORES_SAFE 3 /* with so many stores any two of them may fail */

/* Files cannot be read. What helps depends on where their fragments are. */
static void advice_lost(const struct advice_facts *f, char text[ADVICE_BYTES])
{
    char what[64];

    if (f->lost_files > 0)
        snprintf(what, sizeof(what), "%lld file%s", (long long)f->lost_files,
                 f->lost_files == 1 ? "" : "s");
    else
        snprintf(what, sizeof(what), "%llu chunk%s", (unsigned long long)f->census.lost,
                 f->census.lost == 1 ? "" : "s");
    snprintf(text, ADVICE_BYTES, "%s cannot be read whole: %s", what,
             f->census.gone == 0 ? "bring the missing stores back"
             : f->census.gone == f->census.lost
                 ? "what is missing is on no store any more; copy these files in again"
                 : "bring the missing stores back, and copy in again what is lost then; `vstackfs "
                   "fsck` names both");
}

/* Stores are down: say what happens to the fragments that they held, and what a person must do. */
static void advice_down(const struct advice_facts *f, char text[ADVICE_BYTES])
{
    const char *back = f->is_cluster ? "start vstack-node there again (vstackfs up --dir DIR)"
                                     : "bring the disk back or `vstackfs node replace ID DIR`";
    unsigned down = f->count - f->up - f->read_only;
    char pace[REPAIR_PACE_BYTES];
    size_t len;

    snprintf(text, ADVICE_BYTES, "%u of %u stores %s down%s: every film still plays", down,
             f->count, down == 1 ? "is" : "are",
             f->metas_missing == 0   ? ""
             : f->metas_missing == 1 ? ", and a metadata replica"
                                     : ", and metadata replicas");
    len = strlen(text);
    text += len;
    if (f->census.degraded == 0)
        snprintf(text, ADVICE_BYTES - len,
                 ", with all its redundancy; %s, or `vstackfs node remove ID`", back);
    else if (f->repair.due > 0)
        snprintf(text, ADVICE_BYTES - len,
                 "; what is missing is being made again on the others%s; nothing has to be done "
                 "until then; afterwards %s, or `vstackfs node remove ID`",
                 repair_report_pace(&f->repair, pace), back);
    else if (f->others_take_all && f->full == 0)
        snprintf(text, ADVICE_BYTES - len,
                 "; what is missing is made again on the others unless it is back soon "
                 "(--repair-after)");
    else
        snprintf(text, ADVICE_BYTES - len, "; no other store can take what is missing: %s", back);
}

static void advice_full(const struct advice_facts *f, char text[ADVICE_BYTES])
{
    if (f->full == 1)
        snprintf(text, ADVICE_BYTES,
                 "the disk of %s is full: every film plays; make room there, or remove films",
                 f->first_full);
    else
        snprintf(
            text, ADVICE_BYTES,
            "%u stores are on full disks: every film plays, new ones may be refused; make room "
            "there, or remove films",
            f->full);
}

void advice_make(const struct advice_facts *f, char text[ADVICE_BYTES])
{
    if (f->census.lost > 0)
        advice_lost(f, text);
    else if (f->meta_full[0] != '\0')
        snprintf(text, ADVICE_BYTES, "%s", f->meta_full);
    else if (f->read_only > 0 && f->up + f->read_only == f->count)
        snprintf(text, ADVICE_BYTES,
                 "%u of %u nodes %s read-only: every video still plays, and new data goes to "
                 "writable nodes only; the reason is listed with each node",
                 f->read_only, f->count, f->read_only == 1 ? "is" : "are");
    else if (f->up < f->count)
        advice_down(f, text);
    else if (f->metas_missing > 0)
        metas_missing_text(f->metas_missing, text, ADVICE_BYTES);
    else if (f->full > 0)
        advice_full(f, text);
    else if (f->census.degraded > 0)
        repair_report_text(&f->repair, f->census.degraded, text, ADVICE_BYTES);
    else if (f->repair.elsewhere > 0)
        repair_report_elsewhere_text(&f->repair, text, ADVICE_BYTES);
    else if (f->setting[0] != '\0')
        snprintf(text, ADVICE_BYTES, "%s; until then films are stored as usual", f->setting);
    else if (f->is_one_object_store)
        snprintf(
            text, ADVICE_BYTES,
            "all films are in one object store, which keeps copies itself; against the loss of "
            "that account add a bucket elsewhere: vstackfs node add s3://BUCKET --endpoint URL");
    else if (f->count < ADVICE_STORES_SAFE)
        snprintf(text, ADVICE_BYTES,
                 "only %u store%s: the loss of %s loses films; give five or more with --disk from "
                 "the first mount on",
                 f->count, f->count == 1 ? "" : "s", f->count == 1 ? "it" : "both");
    else if (f->repair.move_due > 0)
        repair_report_moves_text(&f->repair, text, ADVICE_BYTES);
    else if (f->is_single_device)
        snprintf(
            text, ADVICE_BYTES,
            "all stores are on one file system: this survives corruption, not the loss of that "
            "disk");
    else
        snprintf(text, ADVICE_BYTES, "all is well");
}

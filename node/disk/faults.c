/* Remembers I/O errors of the disk over restarts.
 *
 * Happy path: the run that goes down writes the time to `faults`; the next open reads it.
 * Failure modes: if that block cannot be written, the error is forgotten; a damaged file counts as
 * empty. */
#include "node/disk/faults.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <stdio.h>
#include <string.h>

#define FAULTS_TMP_NAME SB_FAULTS_NAME ".tmp"

bool sb_fault_counts(int err)
{
    /* These errors do not show a fault of the disk: the directory was removed or belongs to
     * somebody else, the disk is full, or this process is short of memory or descriptors. */
    return err != -ENOENT && err != -ENOSPC && err != -ENOMEM && err != -EMFILE && err != -ENFILE &&
           err != -EACCES && err != -EPERM && err != -VS_EDOWN;
}

/* Read the remembered errors. The list is empty when the file is missing or damaged. */
static int faults_read(struct vs_io *io, struct sb_fault_list *ret)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct vs_file *f;
    int r;

    *ret = (struct sb_fault_list){ 0 };
    r = vs_io_open(io, SB_FAULTS_NAME, VS_IO_READ, &f);
    if (r < 0)
        return r == -ENOMEM ? r : 0;
    r = vs_file_pread_full(f, block, sizeof(block), 0);
    vs_file_close(f);
    if (r == 0)
        r = sb_fault_list_decode(block, ret);
    return r == -VS_ENEWER ? r : 0;
}

int sb_faults_open(struct sb_store *s)
{
    struct sb_fault_list list;
    int r;

    r = faults_read(s->io, &list);
    if (r < 0 || !sb_fault_list_has_pair_within(&list, SB_FAULTS_WINDOW_NS))
        return r;
    VS_LOCK_SCOPE(&s->lock);
    s->state = STORE_READONLY;
    snprintf(s->why, sizeof(s->why),
             "Its disk failed twice within an hour (last: %s): reads and deletes work, writes are "
             "refused. Drain it and replace the disk; or check it (dmesg, smartctl) and remove "
             "the file '" SB_FAULTS_NAME "' in its directory.",
             vs_err_text(-(int)list.v[list.count - 1].err));
    return 0;
}

void sb_faults_check_cleared(struct sb_store *s)
{
    struct vs_file *f = NULL;
    int r;

    if (s->is_immutable || !sb_store_is_readonly(s))
        return;
    r = vs_io_open(s->io, SB_FAULTS_NAME, VS_IO_READ, &f);
    vs_file_close(f);
    VS_LOCK_SCOPE(&s->lock);
    if (r == -ENOENT && s->state == STORE_READONLY) {
        s->state = STORE_UP;
        s->why[0] = '\0';
    }
}

void sb_faults_record(struct sb_store *s)
{
    struct sb_fault fault = { .at_ns = (uint64_t)vs_real_ns(s->config.clock) };
    uint8_t block[SB_BLOCK_BYTES];
    struct sb_fault_list list;

    pthread_mutex_lock(&s->lock);
    fault.err = (uint32_t)s->fault_err;
    s->fault_err = 0;
    pthread_mutex_unlock(&s->lock);
    if (fault.err == 0 || s->config.is_read_only || faults_read(s->io, &list) < 0)
        return;
    sb_fault_list_add(&list, &fault);
    sb_fault_list_encode(&list, block);
    (void)sb_replace_file(s->io, SB_FAULTS_NAME, FAULTS_TMP_NAME, block, 1);
}

/* format_journal: the bytes of a checkpoint's journal (node/disk/journal.h), in the form of
 * node/disk/format.h. Pure. Threads: any. */
#ifndef VS_NODE_DISK_FORMAT_JOURNAL_H
#define VS_NODE_DISK_FORMAT_JOURNAL_H

#include "node/disk/format.h"

/* The header block of an increment. Its payload follows: files, dead ranges and entries as in a
 * checkpoint, padded with zeros to whole blocks. An entry with file id 0 removes its key. */
struct sb_increment {
    struct sb_ckpt_head head;
    uint32_t entry_count;
    /* SHA-256 of the header block of the increment before, or the one at the end of the
     * checkpoint */
    uint8_t previous[FRAG_SHA256_BYTES];
    uint8_t sha256[FRAG_SHA256_BYTES]; /* of the payload with its padding */
};
void sb_increment_encode(const struct sb_increment *inc, uint8_t block[SB_BLOCK_BYTES]);
int sb_increment_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_increment *ret);
/* Return the length of an increment with header and padding. */
uint64_t sb_increment_bytes(const struct sb_increment *inc);
void sb_journal_name(uint64_t number, char name[SB_CKPT_NAME_BYTES]);
/* Return the number in the name of a journal, or 0. */
uint64_t sb_journal_name_parse(const char *name);

#endif

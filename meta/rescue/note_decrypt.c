/* note_decrypt: see the header. */
#include "meta/rescue/note_decrypt.h"
#include "common/base/err.h"
#include "meta/model/segment_note.h"

int note_decrypt(const struct crypt_key *key, const struct vs_id *id, struct vs_buf *payload)
{
    struct segment_cover cover;
    struct vs_buf note = { 0 };
    uint64_t len;
    int r;

    if (key == NULL)
        return 0;
    r = segment_cover_decode(payload->data, payload->len, &cover);
    if (r < 0)
        return r;
    len = crypt_data_bytes(cover.encrypted_len);
    if (len == 0 || crypt_stored_bytes(len) != cover.encrypted_len)
        return -VS_ECORRUPT;
    r = vs_buf_reserve(&note, len, SEGMENT_NOTE_BYTES_MAX);
    if (r == 0)
        r = crypt_decrypt(key, id, len, 0, len, cover.encrypted, note.data);
    if (r < 0) {
        vs_buf_close(&note);
        return r;
    }
    note.len = len;
    vs_buf_close(payload);
    *payload = note;
    return 0;
}

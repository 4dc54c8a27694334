/* The file of the web page's users, and links to films that come from anywhere; the key slots of an
 * encrypted store, which come from disks. */
#include "common/crypt/keys.h"
#include "common/text/edited_file.h"
#include "fs/web/film_link.h"
#include "fs/web/users.h"
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t key[SECRET_BYTES] = "a key that signs nothing here";
    char *text = malloc(size + 1), why[VS_WHY_BYTES];
    int64_t until_s, seconds;
    struct key_slots slots;
    struct users u = { .count = 0 };
    EDITED_FILE_AUTO struct edited_file f = { 0 };

    if (text == NULL)
        return 0;
    memcpy(text, data, size);
    text[size] = '\0';
    if (edited_file_init(&f, "users", text, size, why) == 0 && users_parse(&f, &u, why) == 0)
        for (size_t i = 0; i < u.count; i++)
            if (u.v[i].role == 0 || users_find(&u, u.v[i].name) != &u.v[i])
                abort();
    users_close(&u);
    if (key_slots_parse(text, size, &slots) == 0 && (slots.count == 0 || slots.at[0].cost.r == 0))
        abort();
    if (film_link_is_valid(key, "S/Film.mkv", text, 0, &until_s) ||
        (film_link_covers("S/Film.mkv", text) && strncmp(text, "S/Film.", 7) != 0))
        abort();
    seconds = film_link_seconds(text);
    if (seconds > FILM_LINK_S_MAX || (seconds >= 0 && seconds < 3600))
        abort();
    free(text);
    return 0;
}

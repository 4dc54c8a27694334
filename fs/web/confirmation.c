/* confirmation: a session of the page needs the password again for what cannot be undone, or
 * changes who has access or gets alerts. Sessions of scripts do not.
 *
 * Such a session is known by the beginning of its key, which its digest covers. A right password
 * yields a token for a few minutes, which the page keeps in memory and sends as a header. So a copy
 * of the cookie gains nothing from its owner's confirmation. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/hex.h"
#include "fs/web/people_impl.h"
#include "fs/web/web.h"
#include <string.h>

#define TOKEN_HEADER "X-Confirmation"

static const uint8_t page_prefix[] = { 'w', 'e', 'b', '-', 'p', 'a', 'g', 'e' };

void people_mark_page_session(uint8_t key[SESSION_KEY_BYTES])
{
    memcpy(key, page_prefix, sizeof(page_prefix));
}

static bool has_valid_token(struct people *p, struct http_req *q, const char *name)
{
    const char *hex = http_req_header(q, TOKEN_HEADER);
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    uint8_t token[SESSION_KEY_BYTES];
    const struct user *user;
    VS_LOCK_SCOPE(&p->lock);

    if (hex == NULL || strlen(hex) != 2 * sizeof(token) ||
        vs_hex_bytes(hex, token, sizeof(token)) < 0)
        return false;
    user = sessions_find(&p->confirmations, &p->users, token, now_ns);
    return user != NULL && strcmp(user->name, name) == 0 &&
           sessions_is_recent(&p->confirmations, token, now_ns);
}

bool people_is_confirmed(struct http_req *q)
{
    struct people *p = ((struct web *)http_req_arg(q))->people;
    uint8_t key[SESSION_KEY_BYTES];
    struct person who;

    if (p == NULL)
        return true;
    if (!people_session_key(q, key))
        return false;
    if (memcmp(key, page_prefix, sizeof(page_prefix)) != 0)
        return true;
    people_find(q, &who);
    return has_valid_token(p, q, who.name);
}

bool people_confirm(struct http_req *q)
{
    if (people_is_confirmed(q))
        return true;
    http_reply_error(q, 403, "confirm", "Enter your password to confirm this.");
    return false;
}

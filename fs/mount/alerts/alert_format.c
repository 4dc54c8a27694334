/* alert_format: the formats of the services. Gotify and Discord ignore unknown members, so theirs
 * are added to the alert, and another receiver with a similar URL still finds all it needs. */
#include "fs/mount/alerts/alert_format.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/utf8.h"
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES_MAX          4000 /* ntfy turns more than 4096 into an attachment */
#define DISCORD_BYTES_MAX       2000 /* Its limit is in characters, which are never more. */
#define DISCORD_SUPPRESS_EMBEDS 4
#define DISCORD_MARKUP          "\\*_~`|<>[]#-:@"
#define ELLIPSIS                "..."
#define SECRET_BYTES_MIN        4 /* A shorter word is hidden only if the URL has it as a word. */

/* ---- which service ---- */

bool alert_format_take_prefix(const char **url, enum alert_format *ret)
{
    static const char *const prefixes[] = { [ALERT_JSON] = "json+",
                                            [ALERT_NTFY] = "ntfy+",
                                            [ALERT_GOTIFY] = "gotify+",
                                            [ALERT_DISCORD] = "discord+",
                                            [ALERT_SLACK] = "slack+" };

    for (unsigned i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
        if (strncmp(*url, prefixes[i], strlen(prefixes[i])) == 0) {
            *url += strlen(prefixes[i]);
            *ret = (enum alert_format)i;
            return true;
        }
    return false;
}

static bool matches(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

enum alert_format alert_format_detect(const char *host, const char *path)
{
    if (matches("/api?(/v+([0-9]))/webhooks/+([0-9])/[!/?]*", path))
        return matches("/api/*/webhooks/*/*/slack*", path) ||
                       matches("/api/webhooks/*/*/slack*", path)
                   ? ALERT_JSON
                   : ALERT_DISCORD;
    if (matches("*/message[?]token=*", path) || matches("*/message[?]*&token=*", path))
        return ALERT_GOTIFY;
    if (matches("/services/T*/B*/*", path))
        return ALERT_SLACK;
    /* A template in the URL picks members of the JSON. */
    if (strncasecmp(host, "ntfy.", 5) == 0 && !matches("*[?&]@(tpl|template|x-template)=*", path))
        return ALERT_NTFY;
    return ALERT_JSON;
}

/* ---- the request ---- */

/* Write the character at `c` so that the service shows it as it is. Returns the length. */
static size_t escape(enum alert_format format, const char *c, size_t len, char ret[8])
{
    if (format == ALERT_SLACK && strchr("&<>", *c) != NULL)
        return (size_t)snprintf(ret, 8, "%s", *c == '&' ? "&amp;" : *c == '<' ? "&lt;" : "&gt;");
    if (format == ALERT_DISCORD && strchr(DISCORD_MARKUP, *c) != NULL)
        return (size_t)snprintf(ret, 8, "\\%c", *c);
    memcpy(ret, c, len);
    return len;
}

/* Escape the text, and cut it between two characters if it is too long. */
static void fit_text(enum alert_format format, const char *text, char ret[TEXT_BYTES_MAX + 1])
{
    const size_t max = format == ALERT_DISCORD ? DISCORD_BYTES_MAX : TEXT_BYTES_MAX;
    const char *end = text + strlen(text);
    size_t used = 0;

    while (text < end) {
        uint32_t code;
        const size_t len = vs_utf8_char((const uint8_t *)text, (size_t)(end - text), &code);
        char escaped[8];
        const size_t n = escape(format, len > 0 ? text : "?", len > 0 ? len : 1, escaped);

        if (used + n + strlen(ELLIPSIS) > max)
            break;
        memcpy(ret + used, escaped, n);
        used += n;
        text += len > 0 ? len : 1;
    }
    snprintf(ret + used, sizeof(ELLIPSIS), "%s", text < end ? ELLIPSIS : "");
}

static const struct headline {
    const char *key, *value; /* the first row that the alert matches applies */
    const char *title, *ntfy_priority;
    unsigned gotify_priority;
} headlines[] = {
    { "event", "test", "V-Stack test alert", "3", 5 },
    { "event", "report", "V-Stack report", "2", 2 },
    { "event", "address", "V-Stack has a new address for alerts", "4", 6 },
    { "space", "low", "V-Stack is low on space", "4", 6 },
    { "space", "ok", "V-Stack has enough space", "3", 4 },
    { "state", "ok", "V-Stack is ok", "3", 4 },
    { "state", "degraded", "V-Stack is degraded", "4", 6 },
    { "state", "lost", "V-Stack cannot read some files", "5", 8 },
    { NULL, NULL, "V-Stack is down", "5", 8 },
};

static const struct headline *headline_of(const struct vs_json *alert)
{
    const struct headline *h = headlines;

    for (; h->key != NULL; h++) {
        const char *value = vs_json_get_text(alert, h->key);

        if (value != NULL && strcmp(value, h->value) == 0)
            break;
    }
    return h;
}

const char *alert_format_title(const struct vs_json *alert)
{
    return headline_of(alert)->title;
}

static void add_members(enum alert_format format, const char *text, struct vs_json *alert)
{
    if (format == ALERT_GOTIFY) { /* Its clients show plain text by default. */
        vs_json_set_text(alert, "title", headline_of(alert)->title);
        vs_json_set_text(alert, "message", text);
        vs_json_set_u64(alert, "priority", headline_of(alert)->gotify_priority);
    } else if (format == ALERT_DISCORD) {
        struct vs_json *mentions = vs_json_object();

        vs_json_set(mentions, "parse", vs_json_array());
        vs_json_set(alert, "allowed_mentions", mentions);
        vs_json_set_text(alert, "content", text);
        vs_json_set_u64(alert, "flags", DISCORD_SUPPRESS_EMBEDS);
    } else {
        vs_json_set_text(alert, "text", text);
        vs_json_set_bool(alert, "mrkdwn", false);
        vs_json_set_bool(alert, "unfurl_links", false);
        vs_json_set_bool(alert, "unfurl_media", false);
    }
}

int alert_format_request(enum alert_format format, const char *json, struct alert_request *ret)
{
    /* Discord's proxy rejects a request without a User-Agent. */
    struct alert_request q = { .headers = { { "Content-Type", "application/json" },
                                            { "User-Agent", "V-Stack" } },
                               .header_count = format == ALERT_JSON ? 1 : 2 };
    char text[TEXT_BYTES_MAX + 1];
    struct vs_json *alert = NULL;
    int r = vs_json_parse(json, strlen(json), &alert);

    if (r < 0)
        return r;
    fit_text(format, vs_json_get_text(alert, "text"), text);
    if (format == ALERT_JSON) {
        q.body = strdup(json);
    } else if (format == ALERT_NTFY) {
        q.headers[0].value = "text/plain; charset=utf-8";
        q.headers[2] = (struct http_header){ "X-Title", headline_of(alert)->title };
        q.headers[3] = (struct http_header){ "X-Priority", headline_of(alert)->ntfy_priority };
        q.header_count = 4;
        q.body = strdup(text);
    } else {
        add_members(format, text, alert);
        q.body = vs_json_print(alert, false);
    }
    vs_json_free(alert);
    if (q.body == NULL)
        return -ENOMEM;
    *ret = q;
    return 0;
}

/* ---- the response ---- */

static size_t word_length(const char *text)
{
    size_t len = 0;

    while (isalnum((uint8_t)text[len]))
        len++;
    return len;
}

static bool has_word(const char *text, const char *word, size_t len, bool may_be_part)
{
    for (const char *at = text; *at != '\0'; at++)
        if (strncasecmp(at, word, len) == 0 &&
            (may_be_part || (word_length(at) == len && (at == text || !isalnum((uint8_t)at[-1])))))
            return true;
    return false;
}

/* A part of a word of the URL counts, because the body may be cut short. */
static bool is_secret(const char *word, size_t len, const char *origin, const char *path)
{
    static const char public_words[] =
        "api auth http https message ntfy services token webhook webhooks";
    const bool may_be_part = len >= SECRET_BYTES_MIN;

    return !has_word(public_words, word, len, false) &&
           (has_word(origin, word, len, may_be_part) || has_word(path, word, len, may_be_part));
}

/* Return the part of a response that is meant for people. `json` is its parsed form, or NULL. */
static const char *message_of(const char *body, const struct vs_json *json)
{
    static const char *const keys[] = { "errorDescription", "description", "message", "error" };

    for (size_t n = 0; n < sizeof(keys) / sizeof(keys[0]); n++)
        if (vs_json_get_text(json, keys[n]) != NULL)
            return vs_json_get_text(json, keys[n]);
    body += strspn(body, " \t\r\n");
    return *body == '<' || *body == '{' ? "" : body;
}

void alert_format_reason(const char *body, const char *origin, const char *path,
                         char ret[ALERT_REASON_BYTES])
{
    struct vs_json *json = NULL;
    size_t used = 0;

    (void)vs_json_parse(body, strlen(body), &json);
    for (const char *c = message_of(body, json); *c != '\0';) {
        const bool is_encoded = c[0] == '%' && isxdigit((uint8_t)c[1]) && isxdigit((uint8_t)c[2]);
        const size_t word = word_length(c), len = is_encoded ? 3 : word > 0 ? word : 1;
        const bool is_hidden = word > 0 && is_secret(c, word, origin, path);
        const size_t n = is_hidden ? 3 : len;

        if (used + n >= ALERT_REASON_BYTES)
            break;
        memcpy(ret + used, is_hidden ? "***" : *c < ' ' || *c > '~' ? " " : c, n);
        used += n;
        c += len;
    }
    vs_json_free(json);
    while (used > 0 && ret[used - 1] == ' ')
        used--;
    ret[used] = '\0';
}

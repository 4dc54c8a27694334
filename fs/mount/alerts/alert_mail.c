/* alert_mail: the message is plain text in UTF-8 (RFC 5322). sendmail adds the sender and the
 * date. */
#include "fs/mount/alerts/alert_mail.h"
#include "common/base/assert.h"
#include "common/base/json.h"
#include "fs/mount/alerts/alert_format.h"
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOST_CHARS        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"
#define NAME_CHARS        HOST_CHARS "_+="
#define ADDRESS_BYTES_MAX 254 /* RFC 5321, section 4.5.3.1.3 */
#define LINE_BYTES_MAX    76  /* RFC 2045, section 6.7 */

bool alert_mail_is_address(const char *text)
{
    const char *at = text + strspn(text, NAME_CHARS);

    if (!isalnum((unsigned char)text[0]) || *at != '@' || strlen(text) > ADDRESS_BYTES_MAX)
        return false;
    return isalnum((unsigned char)at[1]) && at[1 + strspn(at + 1, HOST_CHARS)] == '\0';
}

const char *alert_mail_find_program(void)
{
    static const char *const paths[] = { "/usr/local/sbin/sendmail", "/usr/sbin/sendmail",
                                         "/usr/bin/sendmail" };

    for (size_t n = 0; n < sizeof(paths) / sizeof(paths[0]); n++)
        if (access(paths[n], X_OK) == 0)
            return paths[n];
    return NULL;
}

/* A line of the text can be longer than a mail server accepts. */
static void print_quoted_printable(FILE *out, const char *text)
{
    int column = 0;

    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        const bool is_trailing_space = *c == ' ' && (c[1] == '\n' || c[1] == '\0');
        const bool is_printable = *c >= ' ' && *c <= '~' && *c != '=';

        if (*c == '\n') {
            fputc('\n', out);
            column = 0;
            continue;
        }
        if (column + (int)strlen("=XX=") > LINE_BYTES_MAX) {
            fputs("=\n", out);
            column = 0;
        }
        column += fprintf(out, is_printable && !is_trailing_space ? "%c" : "=%02X", *c);
    }
}

static void print_message(FILE *out, const char *address, const struct vs_json *alert)
{
    const char *host = vs_json_get_text(alert, "host"), *text = vs_json_get_text(alert, "text");

    VS_ASSERT(host != NULL && text != NULL);
    fprintf(out,
            "To: %s\nSubject: %s (%.*s)\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n"
            "Content-Type: text/plain; charset=utf-8\n"
            "Content-Transfer-Encoding: quoted-printable\n\n",
            address, alert_format_title(alert), (int)strspn(host, NAME_CHARS), host);
    print_quoted_printable(out, text);
}

int alert_mail_make(const char *address, const char *json, char **ret)
{
    struct vs_json *alert = NULL;
    char *message = NULL;
    size_t len;
    FILE *out;
    int r = vs_json_parse(json, strlen(json), &alert);

    VS_ASSERT(alert_mail_is_address(address));
    if (r < 0)
        return r;
    out = open_memstream(&message, &len);
    if (out != NULL)
        print_message(out, address, alert);
    vs_json_free(alert);
    if (out == NULL || fclose(out) != 0) {
        free(message);
        return -ENOMEM;
    }
    *ret = message;
    return 0;
}

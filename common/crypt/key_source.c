/* key_source: reads a secret from a file, a credential of systemd, or the terminal. */
#include "common/crypt/key_source.h"
#include "common/base/err.h"
#include "common/os/secret_input.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include "common/text/normal_form.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SPELLINGS_PER_FORM 4 /* with and without a carriage return and a byte order mark */
static_assert(KEY_SPELLINGS == SPELLINGS_PER_FORM * NORMAL_FORM_COUNT, "one for each");

static const char *hint_of(const char *bytes, size_t len)
{
    if (edited_file_has_utf16_bom(bytes, len))
        return "; the key file begins with the byte order mark of UTF-16: save it as UTF-8";
    if (memmem(bytes, len, "\r\n", 2) != NULL)
        return "; the key file has several lines with CRLF line ends: check that no editor has "
               "changed them";
    if (len > 0 && bytes[len - 1] == '\n')
        return "; the key file ends with a blank line, which counts as part of the key";
    if (len > 0 && (bytes[0] == '#' || memmem(bytes, len, "\n#", 2) != NULL ||
                    memmem(bytes, len, " #", 2) != NULL))
        return "; the key file seems to have a comment, which counts as part of the key";
    if (len > 0 && (bytes[len - 1] == '"' || bytes[len - 1] == '\''))
        return "; the key file has quotes, which count as part of the key";
    if (len > 0 && (bytes[0] == ' ' || bytes[len - 1] == ' ' || bytes[len - 1] == '\t'))
        return "; the key file begins or ends with a space, which counts as part of the key";
    return "";
}

static int spell_form(struct key_secret ret[SPELLINGS_PER_FORM], const char *bytes, size_t len)
{
    char *text = malloc(UTF8_BOM_BYTES + len + 1);

    if (text == NULL)
        return -ENOMEM;
    memcpy(text, UTF8_BOM, UTF8_BOM_BYTES);
    memcpy(text + UTF8_BOM_BYTES, bytes, len);
    text[UTF8_BOM_BYTES + len] = '\r';
    key_secret_make(&ret[0], text + UTF8_BOM_BYTES, len);
    key_secret_make(&ret[1], text + UTF8_BOM_BYTES, len + 1);
    key_secret_make(&ret[2], text, UTF8_BOM_BYTES + len);
    key_secret_make(&ret[3], text, UTF8_BOM_BYTES + len + 1);
    explicit_bzero(text, UTF8_BOM_BYTES + len + 1);
    free(text);
    return 0;
}

/* A key may be any bytes, so it is not split into lines like other files that people edit. */
static int make_spellings(struct key_source *s, const char *bytes, size_t len)
{
    const size_t bom_bytes = edited_file_bom_bytes(bytes, len);
    int r = 0;

    bytes += bom_bytes;
    len -= bom_bytes;
    if (len > 0 && bytes[len - 1] == '\r')
        len--;
    for (size_t form = 0; r == 0 && form < NORMAL_FORM_COUNT; form++) {
        size_t text_len;
        char *text = normal_form_copy(bytes, len, (enum normal_form)form, &text_len);

        if (text == NULL)
            return -ENOMEM;
        r = spell_form(&s->spellings[form * SPELLINGS_PER_FORM], text, text_len);
        explicit_bzero(text, text_len);
        free(text);
    }
    return r;
}

static int take(struct key_source *s, const char *bytes, size_t len, bool is_new, char *why)
{
    if (len > 0 && bytes[len - 1] == '\n')
        len--;
    if (len == 0)
        return vs_explain(-EINVAL, why,
                          "the key is empty; give --key-file FILE, or type a passphrase");
    if (is_new && len < KEY_BYTES_MIN)
        return vs_explain(-EINVAL, why,
                          "a key must have at least %d characters; choose a longer one",
                          KEY_BYTES_MIN);
    if (make_spellings(s, bytes, len) < 0)
        return vs_explain(-ENOMEM, why, "out of memory");
    key_secret_make(&s->secret, bytes, len);
    s->hint = hint_of(bytes, len);
    s->is_read = true;
    return 0;
}

/* Refuse a key that other users of this machine can read. */
static int check_private(int fd, const char *path, char *why)
{
    struct stat st;

    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "others can read the key file %.200s; run: chmod 600 %.200s", path, path);
    return 0;
}

/* Read one line, and nothing behind it: the next line may be another secret. */
static ssize_t read_line(int fd, char *to, size_t room)
{
    size_t n = 0;
    ssize_t got = 1;

    while (got == 1 && n < room && (n == 0 || to[n - 1] != '\n')) {
        got = fd_read_all(fd, to + n, 1);
        n += got == 1;
    }
    return got < 0 ? got : (ssize_t)n;
}

static int read_fd(struct key_source *s, int fd, const char *name, bool one_line, bool is_new,
                   char *why)
{
    size_t room = KEY_FILE_BYTES_MAX + 1;
    char *bytes = malloc(room);
    ssize_t n = bytes == NULL ? -ENOMEM
                : one_line    ? read_line(fd, bytes, room)
                              : fd_read_all(fd, bytes, room);
    int r;

    if (n < 0)
        r = vs_explain((int)n, why, "cannot read the key from %.200s: %s", name,
                       vs_err_text((int)n));
    else if (n > KEY_FILE_BYTES_MAX)
        r = vs_explain(-EMSGSIZE, why, "%.200s is not a key file: it is longer than %d bytes", name,
                       KEY_FILE_BYTES_MAX);
    else
        r = take(s, bytes, (size_t)n, is_new, why);
    if (bytes != NULL)
        explicit_bzero(bytes, room);
    free(bytes);
    return r;
}

static int read_file(struct key_source *s, const char *path, bool is_credential, bool is_new,
                     char *why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC), r;

    if (fd < 0)
        return vs_explain(-errno, why, "cannot read the key file %.200s: %s", path,
                          strerror(errno));
    /* systemd lets the service alone read it, by an access list that looks like rights of a group.
     */
    r = is_credential ? 0 : check_private(fd, path, why);
    if (r == 0)
        r = read_fd(s, fd, path, false, is_new, why);
    close(fd);
    return r;
}

static int read_terminal(struct key_source *s, bool is_new, char *why)
{
    char typed[1024];
    int r = is_new ? secret_input_new("New passphrase of the library: ", typed, sizeof(typed))
                   : secret_input("Passphrase of the library: ", typed, sizeof(typed));

    if (r == 0)
        r = take(s, typed, strlen(typed), is_new, why);
    else if (r == -EINVAL)
        (void)vs_explain(r, why, "the passphrases do not match; try again");
    else
        (void)vs_explain(r, why, "no passphrase was read (%s); give --key-file FILE",
                         vs_err_text(r));
    explicit_bzero(typed, sizeof(typed));
    return r;
}

int key_source_read(struct key_source *s, bool is_new, char why[VS_WHY_BYTES])
{
    const char *dir = getenv("CREDENTIALS_DIRECTORY");
    char path[4096];

    if (s->is_read)
        return 0;
    if (s->file != NULL && strcmp(s->file, "-") == 0)
        return read_fd(s, STDIN_FILENO, "standard input", true, is_new, why);
    if (s->file != NULL)
        return read_file(s, s->file, false, is_new, why);
    if (dir != NULL &&
        snprintf(path, sizeof(path), "%s/" KEY_CREDENTIAL, dir) < (int)sizeof(path) &&
        access(path, F_OK) == 0)
        return read_file(s, path, true, is_new, why);
    if (s->may_ask)
        return read_terminal(s, is_new, why);
    return vs_explain(-ENOKEY, why,
                      "the library is encrypted, and no key was given; give --key-file FILE");
}

/* Each attempt takes a run of scrypt for each slot. */
static bool is_new_spelling(const struct key_source *s, unsigned index)
{
    const char *text = s->spellings[index].text;

    for (unsigned i = 0; i < index; i++)
        if (strcmp(s->spellings[i].text, text) == 0)
            return false;
    return text[0] != '\0' && strcmp(text, s->secret.text) != 0;
}

int key_source_open(const struct key_source *s, const struct key_slots *slots,
                    struct crypt_key *ret)
{
    int r = key_slots_open(slots, &s->secret, ret);

    for (unsigned i = 0; r == -EACCES && i < KEY_SPELLINGS; i++)
        if (is_new_spelling(s, i))
            r = key_slots_open(slots, &s->spellings[i], ret);
    return r;
}

const char *key_source_hint(const struct key_source *s)
{
    return s->hint != NULL ? s->hint : "";
}

void key_source_wipe(struct key_source *s)
{
    explicit_bzero(s->spellings, sizeof(s->spellings));
    explicit_bzero(&s->secret, sizeof(s->secret));
    s->is_read = false;
}

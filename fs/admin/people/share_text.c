/* share_text: see the header. mount-examples/smb.conf explains the settings. */
#include "fs/admin/people/share_text.h"
#include "common/base/assert.h"
#include "common/base/utf8.h"
#include "common/text/name_fold.h"
#include "fs/admin/host/machine_record.h"
#include <ctype.h>
#include <string.h>

#define STEM_BYTES_MAX 56 /* leaves space for a number */
#define PUNCTUATION    "-_.()&'!"
#define PRINTABLE_MIN  0xa1 /* after the controls and the no-break space of Latin-1 */
#define RESERVED       "[global]\n[globals]\n[homes]\n[printers]\n"
#define WITHOUT_FILES  "[global]\n[print$]\n[IPC$]\n" /* of the owner */
#define PATH_SETTING   "]\n    path = "

void share_print(const struct share *share, FILE *out)
{
    VS_ASSERT(share->users[0] != '\0'); /* An empty list admits everybody. */
    fprintf(out, "[%s" PATH_SETTING "%s\n", share->name, share->path);
    fprintf(out,
            "    valid users =%s\n"
            "    read only = yes\n"
            "    write list =%s\n"
            "    guest ok = no\n"
            "    access based share enum = yes\n"
            "    force group = " MACHINE_GROUP "\n"
            "    create mask = 0664\n"
            "    directory mask = 0775\n"
            "    wide links = no\n"
            "    root preexec = test -d %s\n"
            "    root preexec close = yes\n",
            share->users, share->writers, share->path);
    if (!share->has_modules)
        return;
    fprintf(out,
            "    vfs objects = catia fruit streams_xattr shadow_copy2\n"
            "    fruit:metadata = stream\n"
            "    fruit:veto_appledouble = no\n"
            "    fruit:encoding = native\n"
            "    shadow:mountpoint = %s\n"
            "    shadow:snapdir = %s\n"
            "    shadow:sort = desc\n",
            share->path, share->snapshots);
}

/* ---- names ---- */

static bool is_allowed(uint32_t code)
{
    if (code > 0x7f)
        return code >= PRINTABLE_MIN;
    return isalnum((int)code) || code == ' ' || strchr(PUNCTUATION, (int)code) != NULL;
}

/* Samba drops outer and repeated blanks, and Windows a final dot. */
static void make_stem(const char *folder, char ret[SHARE_NAME_BYTES])
{
    size_t len = 0;

    while (*folder != '\0') {
        uint32_t code = 0;
        const size_t bytes = vs_utf8_char((const uint8_t *)folder, strlen(folder), &code);
        const bool is_spare_blank = code == ' ' && (len == 0 || ret[len - 1] == ' ');

        if (len + bytes >= STEM_BYTES_MAX)
            break;
        if (bytes == 0 || !is_allowed(code)) {
            ret[len++] = '_';
        } else if (!is_spare_blank) {
            memcpy(ret + len, folder, bytes);
            len += bytes;
        }
        folder += bytes > 0 ? bytes : 1;
    }
    while (len > 0 && strchr(" .", ret[len - 1]) != NULL)
        len--;
    if (len == 0)
        ret[len++] = '_';
    ret[len] = '\0';
}

/* Names that Samba takes for the same have the same key. */
static void make_key(const char *name, size_t len, char ret[NAME_FOLD_BYTES])
{
    char bare[NAME_FOLD_BYTES];
    size_t kept = 0;

    for (size_t i = 0; i < len && kept < sizeof(bare) - 1; i++)
        if (name[i] != ' ' && name[i] != '\t')
            bare[kept++] = name[i];
    bare[kept] = '\0';
    name_fold(bare, ret);
}

static bool has_section(const char *text, const char *name)
{
    char wanted[NAME_FOLD_BYTES], key[NAME_FOLD_BYTES];

    make_key(name, strlen(name), wanted);
    for (const char *line = text; *line != '\0'; line += strspn(line, "\n")) {
        if (line[0] == '[') {
            make_key(line + 1, strcspn(line + 1, "]\n"), key);
            if (strcmp(key, wanted) == 0)
                return true;
        }
        line += strcspn(line, "\n");
    }
    return false;
}

void share_name_choose(const char *folder, const char *taken, char ret[SHARE_NAME_BYTES])
{
    size_t len;

    make_stem(folder, ret);
    len = strlen(ret);
    for (unsigned next = 2; has_section(RESERVED, ret) || has_section(taken, ret); next++)
        snprintf(ret + len, SHARE_NAME_BYTES - len, "-%u", next);
}

bool share_name_find(const char *text, const char *path, char ret[SHARE_NAME_BYTES])
{
    const size_t path_len = strlen(path);

    for (const char *end = text; (end = strstr(end, PATH_SETTING)) != NULL; end++) {
        const char *value = end + strlen(PATH_SETTING);
        const char *start = memrchr(text, '[', (size_t)(end - text));

        if (strncmp(value, path, path_len) != 0 || value[path_len] != '\n')
            continue;
        if (start == NULL || end - start > SHARE_NAME_BYTES)
            return false;
        snprintf(ret, SHARE_NAME_BYTES, "%.*s", (int)(end - start - 1), start + 1);
        return true;
    }
    return false;
}

/* ---- the owner's shares ---- */

/* Return the value of a setting, which ends at a newline, or NULL. testparm prints "\tKEY = ". */
static const char *section_value(const char *section, const char *key)
{
    const size_t key_len = strlen(key);

    for (const char *end = strchr(section, '\n'); end != NULL; end = strchr(end + 1, '\n')) {
        const char *line = end + 1;

        if (line[0] == '[')
            break;
        if (line[0] != '\t' || strncmp(line + 1, key, key_len) != 0)
            continue;
        if (strncmp(line + 1 + key_len, " = ", 3) == 0)
            return line + 1 + key_len + 3;
    }
    return NULL;
}

/* testparm prints a share's setting only if it differs from that of [global]. */
static const char *share_value(const char *config, const char *section, const char *key)
{
    const char *global = strstr(config, "[global]\n"), *value = section_value(section, key);

    if (value == NULL && global != NULL)
        value = section_value(global, key);
    return value != NULL ? value : "";
}

static bool value_has(const char *value, const char *word)
{
    return memmem(value, strcspn(value, "\n"), word, strlen(word)) != NULL;
}

static bool is_unrestricted(const char *config, const char *section)
{
    const bool names_users = strcspn(share_value(config, section, "valid users"), "\n") > 0;
    const bool is_off = value_has(share_value(config, section, "available"), "No");
    const bool is_printer = value_has(share_value(config, section, "printable"), "Yes");
    const bool is_public = value_has(share_value(config, section, "guest ok"), "Yes");

    if (is_off || is_printer || is_public)
        return false;
    return !names_users &&
           !value_has(share_value(config, section, "invalid users"), MACHINE_PEOPLE_GROUP);
}

bool share_find_unrestricted(const char *config, char ret[SHARE_NAME_BYTES])
{
    for (const char *line = config; *line != '\0'; line += strspn(line, "\n")) {
        if (line[0] == '[') {
            snprintf(ret, SHARE_NAME_BYTES, "%.*s", (int)strcspn(line + 1, "]\n"), line + 1);
            if (!has_section(WITHOUT_FILES, ret) && is_unrestricted(config, line))
                return true;
        }
        line += strcspn(line, "\n");
    }
    return false;
}

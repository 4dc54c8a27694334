/* own_file: the checksum is in the file itself, so the two cannot disagree after a power cut. */
#include "fs/admin/standalone/own_file.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/os/text_file.h"
#include "fs/admin/standalone/impl.h"
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FIRST_LINE   "# Written by vstackfs setup (%08x), which keeps this file once you edit it.\n"
#define MARKED_BYTES (OWN_FILE_BYTES + sizeof(FIRST_LINE) + 8)

enum file_state { FILE_DUE, FILE_CURRENT, FILE_EDITED };

struct own_file own_file_make(const char *name, const char *fmt, ...)
{
    struct own_file f;
    va_list args;
    int len;

    machine_config_path(f.path, "%s", name);
    va_start(args, fmt);
    len = vsnprintf(f.text, sizeof(f.text), fmt, args);
    va_end(args);
    VS_ASSERT(len > 0 && len < OWN_FILE_BYTES);
    return f;
}

static const char *with_first_line(const char *text, char ret[MARKED_BYTES])
{
    snprintf(ret, MARKED_BYTES, FIRST_LINE "%s", (unsigned)vs_crc32c(0, text, strlen(text)), text);
    return ret;
}

static enum file_state state_of(const struct own_file *f)
{
    VS_AUTO_FREE char *present = NULL;
    char marked[MARKED_BYTES];
    const char *newline;
    struct stat st;
    size_t len;

    if (lstat(f->path, &st) < 0)
        return FILE_DUE;
    if (!S_ISREG(st.st_mode) || text_file_load(f->path, MARKED_BYTES, &present, &len) < 0)
        return FILE_EDITED;
    newline = strchr(present, '\n');
    if (newline == NULL || strcmp(present, with_first_line(newline + 1, marked)) != 0)
        return FILE_EDITED;
    return strcmp(newline + 1, f->text) == 0 ? FILE_CURRENT : FILE_DUE;
}

bool own_file_is_edited(const struct own_file *f)
{
    return state_of(f) == FILE_EDITED;
}

bool own_file_is_due(const struct own_file *f)
{
    return state_of(f) == FILE_DUE;
}

int own_file_save(const struct own_file *f, char why[VS_WHY_BYTES])
{
    char marked[MARKED_BYTES], parent[MACHINE_PATH_BYTES];

    if (!own_file_is_due(f))
        return 0;
    memcpy(parent, f->path, sizeof(parent));
    (void)mkdir(dirname(parent), 0755); /* Saving reports an error. */
    return machine_save_text(f->path, with_first_line(f->text, marked), 0644, why);
}

void own_file_print_kept(const struct own_file *f)
{
    VS_AUTO_FREE char *real = realpath(f->path, NULL);

    if (own_file_is_edited(f))
        standalone_print_line("kept", "%s, which you have edited", real != NULL ? real : f->path);
}

/* own_file: see the header. */
#include "fs/admin/standalone/own_file.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/host/own_mark.h"
#include "fs/admin/standalone/impl.h"
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define MARKED_BYTES (OWN_MARK_BYTES + OWN_FILE_BYTES)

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

static enum file_state state_of(const struct own_file *f)
{
    VS_AUTO_FREE char *present = NULL;
    const char *text;
    struct stat st;
    size_t len;

    if (lstat(f->path, &st) < 0)
        return FILE_DUE;
    if (!S_ISREG(st.st_mode) || text_file_load(f->path, MARKED_BYTES, &present, &len) < 0)
        return FILE_EDITED;
    text = own_mark_skip(present);
    if (text == NULL)
        return FILE_EDITED;
    return strcmp(text, f->text) == 0 ? FILE_CURRENT : FILE_DUE;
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
    char mark[OWN_MARK_BYTES], marked[MARKED_BYTES], parent[MACHINE_PATH_BYTES];

    if (!own_file_is_due(f))
        return 0;
    memcpy(parent, f->path, sizeof(parent));
    (void)mkdir(dirname(parent), 0755); /* Saving reports an error. */
    snprintf(marked, sizeof(marked), "%s%s", own_mark_make(f->text, mark), f->text);
    return machine_save_text(f->path, marked, 0644, why);
}

void own_file_print_kept(const struct own_file *f)
{
    VS_AUTO_FREE char *real = realpath(f->path, NULL);

    if (own_file_is_edited(f))
        standalone_print_line("kept", "%s, which you have edited", real != NULL ? real : f->path);
}

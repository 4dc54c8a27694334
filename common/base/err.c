/* Error texts, and the errno value that the kernel gets for each code.
 *
 * Happy path: a table for the codes of err.h, the C library's table for errno values.
 * Failure modes: an unknown code gets a text of its own and becomes -EIO, never success. */
#include "common/base/err.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Linux accepts errno values below this in a FUSE reply (its fs/mount/fuse/dev.c,
 * fuse_dev_do_write). */
#define KERNEL_ERRNO_END 512

struct own_code {
    const char *text;
    int kernel; /* errno value that the kernel gets for this code */
};

static const struct own_code own_codes[VS_ERR_LAST - VS_ERR_FIRST] = {
    [VS_ECORRUPT - VS_ERR_FIRST] = { "Checksum mismatch", -EIO },
    [VS_ENEWER - VS_ERR_FIRST] = { "Written by a newer version of this program", -EIO },
    [VS_EDOWN - VS_ERR_FIRST] = { "Down or unreachable", -EHOSTDOWN },
    [VS_EEXISTS_OTHER - VS_ERR_FIRST] = { "Already exists with different content", -EIO },
    [VS_ELOST - VS_ERR_FIRST] = { "Too few fragments are left to rebuild the data", -EIO },
    [VS_EFORGOT - VS_ERR_FIRST] = { "The disk has lost state it had acknowledged", -EIO },
    [VS_EOTHER_FORMAT -
        VS_ERR_FIRST] = { "It runs a release with another cluster format", -EHOSTDOWN },
};

static const struct own_code *own_code_find(int err)
{
    if (err > -VS_ERR_FIRST || err <= -VS_ERR_LAST)
        return NULL;
    return &own_codes[-err - VS_ERR_FIRST];
}

const char *vs_err_text(int err)
{
    const struct own_code *own = own_code_find(err);
    const char *text;

    if (own != NULL)
        return own->text;
    if (err >= 0)
        return "Success";
    if (err <= -VS_ERR_FIRST)
        return "Unknown error";
    text = strerrordesc_np(-err);
    return text != NULL ? text : "Unknown error";
}

int vs_why_printf(char why[VS_WHY_BYTES], const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(why, VS_WHY_BYTES, fmt, ap);
    va_end(ap);
    return (int)strlen(why);
}

int vs_explain(int err, char why[VS_WHY_BYTES], const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(why, VS_WHY_BYTES, fmt, ap);
    va_end(ap);
    return err;
}

int vs_err_to_errno(int err)
{
    const struct own_code *own = own_code_find(err);

    if (own != NULL)
        return own->kernel;
    return err <= -KERNEL_ERRNO_END ? -EIO : err;
}

/* password: see the header. */
#include "fs/admin/support/password.h"
#include "common/os/secret_input.h"
#include "common/text/edited_file.h"
#include "fs/admin/support/command.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char *read_piped_password(void)
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char *bytes = NULL, *line = NULL, why[VS_WHY_BYTES] = "there is no password on standard input";
    size_t size = 0;
    const ssize_t len = getline(&bytes, &size, stdin);

    if (len > 0 && edited_file_init(&f, "standard input", bytes, (size_t)len, why) == 0)
        line = edited_file_next_line(&f);
    if (len > 0)
        explicit_bzero(bytes, (size_t)len);
    free(bytes);
    if (line != NULL)
        return strdup(line);
    cli_fail("%s", why);
    return NULL;
}

char *cli_read_password(void)
{
    char *password, typed[1024];
    int r;

    if (isatty(STDIN_FILENO)) {
        r = secret_input_new("Password: ", typed, sizeof(typed));
        password = r == 0 ? strdup(typed) : NULL;
        explicit_bzero(typed, sizeof(typed));
        if (r == -EINVAL)
            cli_fail("the passwords do not match");
        else if (r < 0)
            cli_fail("no password was read: %s", vs_err_text(r));
        return password;
    }
    return read_piped_password();
}

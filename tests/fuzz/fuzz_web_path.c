/* Paths, links and headers of browsers: what is taken as a path never leaves the folder, and no
 * link is valid that was not made here. */
#include "common/page/site.h"
#include "fs/web/film_link.h"
#include "fs/web/web_path.h"
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1), path[WEB_PATH_BYTES];
    const char *part;

    if (text == NULL)
        return 0;
    memcpy(text, data, size);
    text[size] = '\0';
    (void)site_has_host(text, "nas", "films.example");
    (void)site_has_origin("nas", text);
    if (web_path_check(text, path) == 0) {
        if (strcmp(path, text) != 0 || path[0] == '/' || strncmp(path, ".vstack/", 8) == 0)
            abort();
        for (part = path; part != NULL; part = strchr(part, '/')) {
            part += *part == '/';
            if (strncmp(part, "../", 3) == 0 || strcmp(part, "..") == 0)
                abort();
        }
    }
    free(text);
    return 0;
}

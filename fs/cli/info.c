/* vstackfs info FILE [--json]: prints how one file is stored.
 *
 * vstackfs safe FILE [--json]: says whether the original of a film may be deleted. The exit code is
 * 0 only for a clear yes. */
#include "common/base/cleanup.h"
#include "fs/cli/cli.h"
#include <stdio.h>
#include <string.h>

static void info_print(const char *file, const struct vs_json *j)
{
    static const struct {
        const char *key, *label;
    } lines[] = { { "state", "state" },
                  { "stored_as", "stored as" },
                  { "stored_bytes", "bytes on disk" },
                  { "size", "size" },
                  { "chunks", "chunks" },
                  { "container", "container" },
                  { "duration_ms", "duration ms" },
                  { "bitrate_bps", "bits per second" },
                  { "sha256", "sha256" } };

    cli_print_escaped(file);
    putchar('\n');
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const char *text = vs_json_get_text(j, lines[i].key);
        uint64_t v;

        if (text != NULL)
            printf("  %-16s %s\n", lines[i].label, text);
        else if (vs_json_get_u64(j, lines[i].key, &v) == 0)
            printf("  %-16s %llu\n", lines[i].label, (unsigned long long)v);
    }
    if (cli_state_is(j, "lost"))
        puts("  a part of it cannot be read: bring missing stores back (vstackfs status), or copy "
             "it "
             "in again");
    else if (cli_state_is(j, "degraded"))
        puts("  all of it can be read, with less redundancy than it should have; see vstackfs "
             "status");
}

int cli_info(struct cli_args *a)
{
    VS_AUTO_FREE char *text = cli_read_attr(a->rest[0], "info");
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (text == NULL)
        return 1;
    if (vs_json_parse(text, strlen(text), &j) < 0)
        return cli_fail_answer(a->rest[0]);
    if (a->json)
        puts(text);
    else
        info_print(a->rest[0], j);
    return 0;
}

int cli_safe(struct cli_args *a)
{
    VS_AUTO_FREE char *text = cli_read_attr(a->rest[0], "safe");
    struct vs_json *j;
    bool safe;

    if (text == NULL)
        return 1;
    safe = strncmp(text, "yes", 3) == 0 && (text[3] == '\0' || text[3] == ':');
    if (a->json) {
        j = vs_json_object();
        vs_json_set_text(j, "file", a->rest[0]);
        vs_json_set_bool(j, "safe", safe);
        vs_json_set_text(j, "text", text);
        cli_print_json(j);
        vs_json_free(j);
    } else {
        cli_print_escaped(a->rest[0]);
        printf(": %s\n", text);
    }
    return safe ? 0 : 1;
}

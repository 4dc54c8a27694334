/* vstackfs info: prints the extended attributes that say how a file is stored. */
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/lines.h"
#include <stdio.h>
#include <string.h>

static const char *duration_text(uint64_t ms, char ret[LINES_CELL_BYTES])
{
    return lines_time((ms + 500) / 1000, ret);
}

static const char *bitrate_text(uint64_t bps, char ret[LINES_CELL_BYTES])
{
    snprintf(ret, LINES_CELL_BYTES, "%.2f Mbit/s", (double)bps / 1e6);
    return ret;
}

static void info_print(const char *file, const struct vs_json *j)
{
    static const struct {
        const char *key, *label;
        const char *(*format)(uint64_t, char[LINES_CELL_BYTES]);
    } lines[] = { { "state", "state", NULL },
                  { "stored_as", "stored as", NULL },
                  { "size", "size", lines_size },
                  { "stored_bytes", "on disk", lines_size },
                  { "chunks", "chunks", NULL },
                  { "container", "container", NULL },
                  { "duration_ms", "duration", duration_text },
                  { "bitrate_bps", "bit rate", bitrate_text },
                  { "sha256", "sha256", NULL } };

    cli_print_escaped(file);
    putchar('\n');
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const char *text = vs_json_get_text(j, lines[i].key);
        char cell[LINES_CELL_BYTES];
        uint64_t v;

        if (vs_json_get_u64(j, lines[i].key, &v) == 0) {
            snprintf(cell, sizeof(cell), "%llu", (unsigned long long)v);
            text = lines[i].format != NULL ? lines[i].format(v, cell) : cell;
        }
        if (text != NULL)
            printf("  %-16s %s\n", lines[i].label, text);
    }
    if (cli_state_is(j, "lost"))
        puts("  part of the file is unreadable: bring the missing nodes back (vstackfs status), or "
             "copy it in again");
    else if (cli_state_is(j, "degraded"))
        puts("  the file is readable, with reduced redundancy; see vstackfs status");
}

/* Print the nodes of each chunk. The attribute has a line "NUMBER: NODE..." for as many as fit. */
static int print_placement(const char *file, unsigned long long chunks)
{
    VS_AUTO_FREE char *text = cli_read_attr(file, "placement");
    char *pos = text, *line;

    for (; chunks > 0 && (line = strsep(&pos, "\n")) != NULL && *line != '\0'; chunks--)
        printf("  chunk %s\n", line);
    if (text != NULL && chunks > 0)
        printf("  and %llu more chunks\n", chunks);
    return text == NULL;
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
    return a->chunks && !a->json ? print_placement(a->rest[0], cli_number(j, "chunks")) : 0;
}

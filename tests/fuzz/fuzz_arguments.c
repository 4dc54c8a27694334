/* Fuzz target: command lines of a storage node, a mount, `vstackfs bench` and the other commands.
 * The first byte says which; each argument is a line. What is refused has a sentence. */
#include "common/base/assert.h"
#include "fs/admin/bench/options.h"
#include "fs/admin/commands/cli.h"
#include "fs/daemon/mount_options.h"
#include "node/daemon/options.h"

#include <stdlib.h>
#include <string.h>

#define ARGUMENTS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void parse(unsigned which, int argc, char **argv)
{
    static struct mount_options mount;
    static struct cli_args cli;
    struct node_options node;
    char why[VS_WHY_BYTES] = "";
    int r;

    if (which == 2)
        argv[0] = "bench";
    if (which >= 2 && cli_parse(&cli, argc, argv) == NULL) /* It prints its message. */
        return;
    VS_ASSERT(cli.rest_count <= CLI_ARGS_MAX);
    r = which == 0   ? node_options_parse(&node, argc, argv, why)
        : which == 1 ? mount_options_parse(&mount, argc, argv, why)
        : which == 2 ? bench_options_finish(&cli.bench, cli.rest, why)
                     : 0;
    VS_ASSERT(memchr(why, '\0', sizeof(why)) != NULL && (r == 0 || why[0] != '\0'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *argv[ARGUMENTS_MAX + 1] = { NULL }, *text, *pos;
    int argc = 0;

    if (size < 1 || (text = malloc(size)) == NULL)
        return 0;
    memcpy(text, data + 1, size - 1);
    text[size - 1] = '\0';
    pos = text;
    for (char *word; argc < ARGUMENTS_MAX && (word = strsep(&pos, "\n")) != NULL;)
        argv[argc++] = word;
    parse(data[0] % 4, argc, argv);
    free(text);
    return 0;
}

/* Fuzz target: what people and other programs write: cluster.json, options of the metadata daemon,
 * redundancies. The first byte says which; each argument of the
 * daemon is a line. What is refused has a sentence, and what is taken prints as something that is
 * taken again. */
#include "common/base/assert.h"
#include "common/base/ec.h"
#include "common/base/err.h"
#include "common/cluster/json.h"
#include "meta/daemon/options.h"
#include "meta/model/redundancy.h"

#include <stdlib.h>
#include <string.h>

#define ARGUMENTS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void cluster(const char *text, size_t len)
{
    static struct cluster_json c, again;
    char why[VS_WHY_BYTES] = "", *printed;

    if (cluster_json_parse(&c, text, len, why) < 0) {
        VS_ASSERT(memchr(why, '\0', sizeof(why)) != NULL && why[0] != '\0');
        return;
    }
    VS_ASSERT(cluster_json_print(&c, &printed, why) == 0);
    VS_ASSERT(cluster_json_parse(&again, printed, strlen(printed), why) == 0);
    free(printed);
}

static void daemon_options(char *text)
{
    char *argv[ARGUMENTS_MAX + 1] = { NULL }, why[VS_WHY_BYTES] = "";
    struct meta_options meta;
    int argc = 0, r;

    for (char *word; argc < ARGUMENTS_MAX && (word = strsep(&text, "\n")) != NULL;)
        argv[argc++] = word;
    r = meta_options_parse(&meta, argc, argv, why);
    VS_ASSERT(memchr(why, '\0', sizeof(why)) != NULL && (r == 0 || why[0] != '\0'));
}

static void redundancy(const char *text, size_t len)
{
    char printed[VS_FORM_BYTES];
    struct vs_form set, again;

    if (redundancy_set_parse(text, len, &set) == 0 && set.red.kind != VS_RED_NONE) {
        vs_form_to_text(&set, printed);
        VS_ASSERT(vs_form_from_text(printed, &again) == 0);
        VS_ASSERT(vs_form_same(&set, &again));
    }
    (void)vs_form_from_text(text, &again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text;

    if (size < 1 || (text = malloc(size)) == NULL)
        return 0;
    memcpy(text, data + 1, size - 1);
    text[size - 1] = '\0';
    switch (data[0] % 4) {
    case 0:
        cluster(text, size - 1);
        break;
    case 1:
        redundancy(text, size - 1);
        break;
    default:
        daemon_options(text);
    }
    free(text);
    return 0;
}

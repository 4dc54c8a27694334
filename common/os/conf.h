/* conf: values from command lines and configuration, with their ranges and units; one parser of
 * each for the whole program.
 *
 *   size      bytes, or with K, M, G, T (1024): "64M"
 *   number    decimal
 *   time      a number with s, m, h or d: "90d"
 *
 * A command describes itself and its options in a table, from which vs_conf_parse() parses its
 * command line and common/os/usage.h prints its help. The man pages are made from that help.
 *
 * Pure. Threads: any. */
#ifndef VS_COMMON_OS_CONF_H
#define VS_COMMON_OS_CONF_H

#include "common/base/err.h"
#include <stddef.h>
#include <stdint.h>

#define CONF_OPTIONS_MAX 64

/* Parse a size: bytes, or a number with K, M, G or T. -EINVAL: no size; -ERANGE: beyond 2^63. */
int vs_conf_size(const char *text, uint64_t *ret);
/* Parse decimal digits. -EINVAL: other characters; -ERANGE: outside min .. max. */
int vs_conf_number(const char *text, uint64_t min, uint64_t max, uint64_t *ret);

/* Parse a time of at most `max_s` seconds. -EINVAL: no time; -ERANGE: 0, or longer. */
int vs_conf_seconds(const char *text, int64_t max_s, int64_t *ret);

/* One value of a command line, on its way into the caller's struct. */
struct conf_value {
    const struct conf_option *option; /* NULL for an operand */
    const char *text;                 /* NULL for a switch */
    void *values, *field;             /* the struct, and the option's field in it */
    char *why;                        /* VS_WHY_BYTES, for the error message */
};

/* Check and store a value. Returns 0, or a negative errno with a message in v->why. */
typedef int conf_set_fn(const struct conf_value *v);
conf_set_fn conf_switch, /* bool */
    conf_text,           /* const char *, which points into argv */
    conf_uuid,           /* the same, to 32 hex digits that are not all 0 */
    conf_number,         /* any unsigned integer, min .. max */
    conf_size,           /* the same, in bytes */
    conf_choice;         /* the same: the index of the word in the syntax "--name a|b|c" */

#define CONF_FIELD(type, field) .offset = offsetof(type, field), .bytes = sizeof(((type *)0)->field)

struct conf_option {
    /* As help shows it: "--json", "-f", "--data DIR", "-o cache=SIZE", or "--file FILE...", which
     * takes all words up to the next option. "--data=DIR" is accepted, too. */
    const char *syntax;
    conf_set_fn *set;
    size_t offset, bytes; /* CONF_FIELD() */
    const char *help;
    const char *preset; /* the default, as a user would type it; NULL: the field is left alone */
    uint64_t min, max;
    bool required;
    const char *command; /* tells rows of one name apart (fs/admin/support/options.c) */
};

struct conf_command {
    const char *name, *operands; /* "vstackfs node replace", "ID DIR" */
    const char *summary;         /* one line, in lower case */
    const char *description;     /* one line per paragraph */
    const char *examples;        /* printed as they are */
    /* Lists before the options and at the end: lines "Heading:" and "TERM\tTEXT". May be NULL. */
    const char *commands, *notes;
    const struct conf_option *options; /* ends with a zeroed row */
    conf_set_fn *operand;              /* takes each word that is no option; NULL: refuse them */
    bool passes_short_options;         /* `operand` also gets unknown words such as -s */
    bool is_strict;                    /* refuse a repeated option; otherwise the last one counts */
};

/* Set the defaults in `values`, then parse argv[0 .. argc), which is without the command's name.
 * Options may stand anywhere before a "--". On an error `why` is a message. */
int vs_conf_parse(const struct conf_command *c, void *values, int argc, char **argv,
                  char why[VS_WHY_BYTES]);

/* Parse one item of mount(8)'s list, NAME or NAME=VALUE. -ENOENT: there is no such option, and
 * `why` says so. */
int vs_conf_parse_item(const struct conf_command *c, void *values, const char *item,
                       char why[VS_WHY_BYTES]);

/* Say whether `word`, up to a '=' or a blank, names this option. Leading "--" may be left out. */
bool vs_conf_is(const struct conf_option *o, const char *word);

/* Write the word that gives this option on a command line: "--cache" for "-o cache=SIZE". */
void vs_conf_word(const struct conf_option *o, char *ret, size_t bytes);

/* Return how many typing errors separate two words, which end at a '=' or a blank, or
 * CONF_TYPOS_FAR if one is unlikely to be meant as the other. */
#define CONF_TYPOS_FAR 3u
unsigned vs_conf_typos(const char *typed, const char *known);

#endif

/* form: how a chunk should be stored: its redundancy, and on which kind of stores. As text it is
 * "rs:3+2", or "rs:3+2@disk" and "replicate:1@bucket" if the kind of stores matters.
 *
 * Pure. */
#ifndef VS_COMMON_BASE_FORM_H
#define VS_COMMON_BASE_FORM_H

#include "common/base/ec.h"

/* What keeps the bytes of a store. A bucket of an object store has no end, keeps copies itself, and
 * is paid by the request. */
enum vs_place {
    VS_PLACE_ANY = 0, /* of a form: all stores will do; of a store: not known yet */
    VS_PLACE_DISK,
    VS_PLACE_BUCKET,
    VS_PLACES,
};

struct vs_form {
    struct vs_redundancy red; /* kind VS_RED_NONE: the usual one */
    uint8_t place;            /* enum vs_place */
};

#define VS_FORM_BYTES 24 /* room for the text of a form and a NUL */

void vs_form_to_text(const struct vs_form *form, char text[VS_FORM_BYTES]);
/* Parse a text that vs_form_to_text() wrote; -EINVAL for any other. */
int vs_form_from_text(const char *text, struct vs_form *ret);

/* "disk" or "bucket"; "" for VS_PLACE_ANY. */
const char *vs_place_name(enum vs_place place);
/* VS_PLACE_ANY for NULL and for names that are none. */
enum vs_place vs_place_from_name(const char *name);

static inline bool vs_redundancy_same(const struct vs_redundancy *a, const struct vs_redundancy *b)
{
    return a->kind == b->kind && a->k == b->k && a->m == b->m;
}

static inline bool vs_form_same(const struct vs_form *a, const struct vs_form *b)
{
    return vs_redundancy_same(&a->red, &b->red) && a->place == b->place;
}

/* Say whether a chunk that is stored as `has` is stored as `want` says. `has.place` is where all of
 * its fragments are, or VS_PLACE_ANY if they are on stores of both kinds. */
static inline bool vs_form_is_met(const struct vs_form *want, const struct vs_form *has)
{
    return vs_redundancy_same(&want->red, &has->red) &&
           (want->place == VS_PLACE_ANY || want->place == has->place);
}

#endif

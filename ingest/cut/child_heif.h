/* child_heif: what other processes than the child may ask about libheif. Threads: one. */
#ifndef VS_INGEST_CUT_CHILD_HEIF_H
#define VS_INGEST_CUT_CHILD_HEIF_H

/* Load libheif, and return which photos it cannot decode, with the remedy; NULL if it decodes all.
 * The text is static. */
const char *child_heif_limitation(void);

#endif

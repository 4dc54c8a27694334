/* redundancy_config: reads and changes the settings of adaptive redundancy that a store keeps in
 * its metadata, and reads those of files and folders.
 *
 * Happy path: the changes are checked together, and one entry of the journal stores them. The
 * healer (meta/tiering/heal_forms.h) reads them when the metadata have changed. Failure modes: a
 * value that is refused changes nothing, and `why` says what is wrong.
 *
 * Threads: any; each call waits for the metadata. */
#ifndef VS_META_TIERING_REDUNDANCY_CONFIG_H
#define VS_META_TIERING_REDUNDANCY_CONFIG_H

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "meta/client/client.h"
#include "meta/model/redundancy_rules.h"

/* Read the settings; the defaults if nothing was set. On failure *ret is unchanged. */
int redundancy_config_read(struct meta_client *meta, struct redundancy_rules *ret);

/* Change the settings that are members of `changes`, numbers or texts. Returns 0 and the new
 * settings in *ret; -EINVAL with a sentence in `why`; or the error of the metadata, with `why`
 * empty. */
int redundancy_config_change(struct meta_client *meta, const struct vs_clock *clock,
                             const struct vs_json *changes,
                             const struct redundancy_domains *domains, struct redundancy_rules *ret,
                             char why[VS_WHY_BYTES]);

/* Read how many bytes were written on which day to change forms, as redundancy_day_write() stored
 * it; all zero if it never did. */
int redundancy_day_read(struct meta_client *meta, struct redundancy_day *ret);
int redundancy_day_write(struct meta_client *meta, const struct vs_clock *clock,
                         const struct redundancy_day *day);

/* Read the form that was set for this file or folder itself; kind VS_RED_NONE: none. */
int redundancy_setting_read(struct meta_client *meta, uint64_t ino, struct vs_form *ret);
/* Read the form that was set for this folder, or the nearest one above it that has a setting. */
int redundancy_setting_above(struct meta_client *meta, uint64_t dir, struct vs_form *ret);

/* redundancy_allows() with the stored settings. It can also return an error of the metadata. */
int redundancy_config_allows(struct meta_client *meta, const struct vs_form *set,
                             const struct redundancy_domains *domains);
/* Return the scheme that is set for new files in the root folder. Kind VS_RED_NONE: it is the
 * default one, it is limited to a tier, or the metadata does not respond. */
struct vs_redundancy redundancy_of_new_files(struct meta_client *meta,
                                             const struct redundancy_domains *domains);

/* The settings, the number of failure domains, and for `cold` the form that it stands for. */
struct vs_json *redundancy_config_json(const struct redundancy_rules *rules,
                                       const struct redundancy_domains *domains);

#endif

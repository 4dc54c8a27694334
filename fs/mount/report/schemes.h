/* schemes: compares the redundancy scheme of new files with wider ones on the same disks, for
 * `vstackfs df -v`.
 *
 * Happy path: everything is computed from the sizes of the nodes and the sums of the chunks.
 * Failure modes: with a bucket, or while a node is down, there is no comparison.
 *
 * Threads: those of fs->ops, because schemes_add() waits for the metadata. */
#ifndef VS_FS_MOUNT_REPORT_SCHEMES_H
#define VS_FS_MOUNT_REPORT_SCHEMES_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/model/form_sums.h"

/* With fewer failure domains, double parity takes at least twice the space. */
#define SCHEMES_DOUBLE_PARITY_DOMAINS_MIN 5

/* Return the expected share of files that lose data when `failed` of `disks` fail at once. Each
 * file is on k+m disks, and all sets of failed disks are equally likely. Pure. */
double schemes_loss_share(const struct vs_redundancy *red, unsigned disks, unsigned failed);

/* Add to the member `space` of the status:
 *   configured_scheme  of new files; missing if it is the default
 *   schemes            the scheme of new files, then those that hold more on these disks, each with
 *     redundancy, capacity_bytes  how much video the disks hold if all of it is stored like this
 *     saved_bytes                 disk space freed by converting the chunks of the first scheme
 *     disks_per_playback
 *     lost_share_2, lost_share_3  schemes_loss_share() for two and three failed disks
 *   layout             the input of that comparison, for `vstackfs plan`
 *     narrow           whether the machines call for rs:2+2
 *     nodes            those that take data, each with `bytes` (its space if it were empty), and
 *                      with numbers that are equal for nodes of the same `domain`, `device` (file
 *                      system), `disk` and `machine` (0 if machines do not limit the scheme) */
void schemes_add(struct vsfs *fs, const struct form_sums *forms, struct vs_json *space);

/* Return `configured_scheme` of such a member, which may be NULL. Kind VS_RED_NONE: there is none.
 */
struct vs_redundancy schemes_configured(const struct vs_json *space);

#endif

/* mount_greet: writes the lines that a mount prints once it serves. */
#include "fs/daemon/mount_greet.h"
#include "common/http/identity.h"
#include "fs/admin/support/command.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/write/statfs.h"
#include "meta/inventory/store_domains.h"
#include "meta/inventory/tolerance.h"
#include "node/s3/place.h"
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

static double greet_room_gib(struct vsfs *fs)
{
    struct statvfs st;

    return statfs_fill(fs, 0, &st) == 0 ? (double)st.f_bavail * (double)st.f_frsize / (1u << 30)
                                        : 0;
}

/* Say whether the only store is a bucket. Its room is not known, and the object store keeps copies
 * itself. */
static bool greet_is_bucket(struct vsfs *fs)
{
    char path[STORE_SET_PATH_BYTES];

    return fs->stores.count == 1 && s3_place_is(store_set_path(&fs->stores, 0, path));
}

/* Print how many disks or stores may fail at the same time without the loss of a film. */
static void greet_survives(struct vsfs *fs, FILE *out)
{
    struct store_domains domains = store_domains(&fs->stores);
    struct vs_redundancy form = store_domains_form(&domains);
    static struct tolerance_map map; /* It is too large for the stack, and is used once. */

    tolerance_map_init(&map, &fs->stores);
    if (greet_is_bucket(fs))
        fputs("whatever the object store survives; it provides the redundancy\n", out);
    else if (form.m == 0)
        fputs("nothing: there is one copy of each video; for redundancy, give --disk for each of "
              "several disks\n",
              out);
    else if (map.worst.disks > 0)
        fprintf(out, "the loss of any %u of %u disks\n", map.worst.disks, map.worst.of_disks);
    else
        fprintf(out, "corruption in any %u node%s, not the loss of %s\n", form.m,
                form.m == 1 ? "" : "s", map.worst.of_disks == 1 ? "this one disk" : "a disk");
}

static void greet_first(struct vsfs *fs, FILE *out)
{
    const struct vsfs_options *o = &fs->opt;
    char mnt[CLI_QUOTED_BYTES], inbox[CLI_QUOTED_BYTES], place[CLI_PATH_BYTES],
        word[CLI_QUOTED_BYTES];
    bool cluster = o->cluster_file != NULL;

    snprintf(place, sizeof(place), "%s", cluster ? o->cluster_file : o->data_dir);
    if (cluster)
        *strrchr(place, '/') = '\0';
    snprintf(word, sizeof(word), "%s/inbox/", o->mountpoint);
    memcpy(inbox, word, sizeof(inbox));
    fprintf(out, "V-Stack: a new library in %s\n", place);
    fprintf(out, "  nodes       %u%s\n", fs->stores.count,
            cluster             ? " (separate daemons)"
            : o->disk_count > 0 ? " (--disk)"
                                : " below nodes/");
    if (cluster)
        fprintf(out, "  metadata    with %s\n",
                fs->metas != NULL ? "metadata replicas"
                                  : "this mount alone, in the directory above");
    if (!greet_is_bucket(fs))
        fprintf(out, "  capacity    %.1f GiB of video\n", greet_room_gib(fs));
    fputs("  survives    ", out);
    greet_survives(fs, out);
    fprintf(out, "  copy in     cp video.mkv %s   (it appears as %s/video.mkv)\n",
            cli_quote(inbox, word), o->mountpoint);
    fprintf(out, "  check       vstackfs status --mount %s\n", cli_quote(o->mountpoint, mnt));
    fprintf(out, "  stop        vstackfs %s %s\n", cluster ? "down --dir" : "umount",
            cli_quote(cluster ? place : o->mountpoint, mnt));
}

char *mount_greet(struct vsfs *fs, const struct data_dir *data)
{
    unsigned up = store_set_readable_count(&fs->stores);
    unsigned read_only = up - store_set_up_count(&fs->stores);
    char mnt[CLI_QUOTED_BYTES];
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL)
        return NULL;
    if (data->created)
        greet_first(fs, out);
    if (fs->is_viewer && data->shadow[0] == '\0')
        fprintf(out, "V-Stack: %s is read-only, because its certificate is that of %s\n",
                fs->opt.mountpoint, http_identity()->member.name);
    if (data->added > 0)
        fprintf(out, "V-Stack: %u new disk%s added to the library\n", data->added,
                data->added == 1 ? " was" : "s were");
    if (data->skipped > 0)
        fprintf(out, "V-Stack: %u --disk option%s ignored; the log says why\n", data->skipped,
                data->skipped == 1 ? " was" : "s were");
    if (!data->created && up < fs->stores.count)
        fprintf(out, "V-Stack: %u of %u nodes are down; see vstackfs status --mount %s\n",
                fs->stores.count - up, fs->stores.count, cli_quote(fs->opt.mountpoint, mnt));
    if (read_only > 0 && read_only <= up && !fs->opt.read_only)
        fprintf(out, "V-Stack: %u of %u nodes are read-only; see vstackfs status --mount %s\n",
                read_only, fs->stores.count, cli_quote(fs->opt.mountpoint, mnt));
    if (fs->opt.cache_dir != NULL && fs->disk == NULL)
        fputs("V-Stack: the library is mounted without --cache-dir; the log says why\n", out);
    if (alerts_setup_error(fs->alerts) != NULL)
        fprintf(out, "V-Stack: a receiver of alerts cannot be used: %s\n",
                alerts_setup_error(fs->alerts));
    fclose(out);
    return text;
}

/* step_jellyfin: a media server that scans an empty mount point forgets its library, and one
 * outside the group cannot save subtitles. A drop-in applies even to a unit that is installed
 * later. */
#include "fs/admin/standalone/impl.h"
#include "fs/admin/standalone/own_file.h"

static struct own_file make_drop_in(void)
{
    return own_file_make(UNIT_DIR "/jellyfin.service.d/vstack.conf",
                         "[Unit]\nRequires=" MOUNT_UNIT ".service\nAfter=" MOUNT_UNIT ".service\n"
                         "[Service]\nSupplementaryGroups=" STANDALONE_GROUP "\n");
}

static bool jellyfin_differs(const struct standalone *s)
{
    const struct own_file drop_in = make_drop_in();

    (void)s;
    return own_file_is_due(&drop_in);
}

static void jellyfin_print_plan(const struct standalone *s)
{
    (void)s;
    standalone_print_line("Jellyfin", "starts after the library and may write to it%s",
                          unit_mentions("jellyfin", "ExecStart=") ? "" : ", once you install it");
}

static void jellyfin_print_kept(const struct standalone *s)
{
    const struct own_file drop_in = make_drop_in();

    (void)s;
    own_file_print_kept(&drop_in);
}

static int jellyfin_apply(struct standalone *s)
{
    const struct own_file drop_in = make_drop_in();
    const int r = own_file_save(&drop_in, s->why);

    if (r < 0)
        return r;
    if (unit_property_has("jellyfin", "ActiveState", "active"))
        s->outcome = "may write after its next start: systemctl restart jellyfin";
    return unit_reload_all(s->why);
}

const struct step step_jellyfin = { .name = "Jellyfin",
                                    .differs = jellyfin_differs,
                                    .print_plan = jellyfin_print_plan,
                                    .print_kept = jellyfin_print_kept,
                                    .apply = jellyfin_apply };

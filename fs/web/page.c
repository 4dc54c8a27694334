/* page: serves the HTML and scripts of the web application, which are in fs/web/page. */
#include "common/page/page.h"
#include "fs/web/web.h"

#define APP_FILES(FILE)                                                                            \
    FILE(index_html, "fs/web/page/", "index.html")                                                 \
    FILE(sign_in_html, "fs/web/page/", "sign-in.html")                                             \
    FILE(external_js, "fs/web/page/", "external.js")                                               \
    FILE(next_js, "fs/web/page/", "next.js")                                                       \
    FILE(playback_js, "fs/web/page/", "playback.js")                                               \
    FILE(position_js, "fs/web/page/", "position.js")                                               \
    FILE(subtitles_js, "fs/web/page/", "subtitles.js")                                             \
    FILE(tracks_js, "fs/web/page/", "tracks.js")                                                   \
    FILE(library_js, "fs/web/page/", "library.js")                                                 \
    FILE(library_css, "fs/web/page/", "library.css")                                               \
    FILE(actions_js, "fs/web/page/", "actions.js")                                                 \
    FILE(accounts_js, "fs/web/page/", "accounts.js")                                               \
    FILE(folders_js, "fs/web/page/", "folders.js")                                                 \
    FILE(versions_js, "fs/web/page/", "versions.js")                                               \
    FILE(charts_js, "fs/web/page/", "charts.js")                                                   \
    FILE(activity_js, "fs/web/page/", "activity.js")                                               \
    FILE(answers_js, "fs/web/page/", "answers.js")                                                 \
    FILE(frame_css, "fs/web/page/", "frame.css")                                                   \
    FILE(kinds_js, "fs/web/page/", "kinds.js")                                                     \
    FILE(maintenance_js, "fs/web/page/", "maintenance.js")                                         \
    FILE(storage_css, "fs/web/page/", "storage.css")                                               \
    FILE(viewer_js, "fs/web/page/", "viewer.js")                                                   \
    FILE(storage_js, "fs/web/page/", "storage.js")                                                 \
    FILE(disks_js, "fs/web/page/", "disks.js")                                                     \
    FILE(disk_choice_js, "fs/web/page/", "disk-choice.js")                                         \
    FILE(restore_js, "fs/web/page/", "restore.js")                                                 \
    FILE(settings_js, "fs/web/page/", "settings.js")                                               \
    FILE(lost_js, "fs/web/page/", "lost.js")                                                       \
    FILE(damaged_js, "fs/web/page/", "damaged.js")                                                 \
    FILE(grants_js, "fs/web/page/", "grants.js")                                                   \
    FILE(people_js, "fs/web/page/", "people.js")                                                   \
    FILE(forms_js, "fs/web/page/", "forms.js")                                                     \
    FILE(selection_js, "fs/web/page/", "selection.js")                                             \
    FILE(main_js, "fs/web/page/", "main.js")                                                       \
    FILE(path_js, "fs/web/page/", "path.js")                                                       \
    FILE(player_css, "fs/web/page/", "player.css")                                                 \
    FILE(player_js, "fs/web/page/", "player.js")                                                   \
    FILE(share_js, "fs/web/page/", "share.js")                                                     \
    FILE(sign_in_js, "fs/web/page/", "sign-in.js")                                                 \
    FILE(trash_js, "fs/web/page/", "trash.js")                                                     \
    FILE(upload_js, "fs/web/page/", "upload.js")                                                   \
    FILE(view_js, "fs/web/page/", "view.js")
PAGE_DEFINE(files, APP_FILES);

static void page_run(struct http_req *q)
{
    const char *name = http_req_tail(q);

    page_reply(q, files, name[0] != '\0' ? name : "index.html");
}

const struct http_route web_page_route = { .path = "/", .methods = HTTP_GET, .run = page_run };

/* rules: recognises temporary names, and decides when a file is settled. */
#include "fs/mount/inbox/rules.h"
#include <string.h>
#include <sys/stat.h>

const char *const inbox_temporary_patterns[] = {
    ".*.??????",        /* rsync, and mkstemp() next to the target */
    ".~*",              /* LibreOffice, owncloud locks */
    ".goutputstream-*", /* GLib, in the file managers of GNOME */
    ".fuse_hidden*",    /* libfuse, when another mount is the source */
    "*.part",           /* Firefox, KDE, yt-dlp */
    "*.partial",        /* Internet Explorer and others */
    "*.partial~",       /* Sonarr and Radarr while they copy */
    "*.crdownload",     /* Chromium */
    "*.tmp",
    "*~",           /* backups of editors */
    "*.!qB",        /* qBittorrent */
    "*.part-Frag*", /* yt-dlp: one fragment of a stream */
    "*.ytdl",       /* yt-dlp: the state of that download */
};
const unsigned inbox_temporary_pattern_count =
    sizeof(inbox_temporary_patterns) / sizeof(inbox_temporary_patterns[0]);

/* On a mismatch, return to the last '*' and let it match one byte more. */
bool inbox_glob(const char *pattern, const char *name, size_t len)
{
    const char *star = NULL;
    size_t at = 0, star_at = 0;

    while (at < len) {
        if (*pattern == '*') {
            star = pattern++;
            star_at = at;
        } else if (*pattern != '\0' && (*pattern == '?' || *pattern == name[at])) {
            pattern++;
            at++;
        } else if (star != NULL) {
            pattern = star + 1;
            at = ++star_at;
        } else {
            return false;
        }
    }
    while (*pattern == '*')
        pattern++;
    return *pattern == '\0';
}

bool inbox_glob_any(const char *const patterns[], size_t count, const char *name, size_t len)
{
    for (size_t n = 0; n < count; n++) {
        if (inbox_glob(patterns[n], name, len))
            return true;
    }
    return false;
}

bool inbox_is_temporary(const char *name, size_t len)
{
    return inbox_glob_any(inbox_temporary_patterns, inbox_temporary_pattern_count, name, len);
}

bool inbox_is_ignore_marker(const char *name, size_t len)
{
    return inbox_glob(".plexignore", name, len) || inbox_glob(".nomedia", name, len);
}

bool inbox_is_sync_marker(const char *name, size_t len)
{
    static const char *const patterns[] = {
        ".stfolder",                 /* Syncthing */
        ".sync",                     /* Resilio Sync */
        ".sync_*.db",                /* Nextcloud and ownCloud */
        "._sync_*.db",               /* their older clients */
        ".csync_journal.db",         /* their oldest clients */
        ".dropbox",                  /* Dropbox */
        ".dropbox.cache",            /* Dropbox */
        ".tmp.drivedownload",        /* Google Drive */
        ".SynologyWorkingDirectory", /* Synology Drive */
        ".debris",                   /* MEGA */
        "sync.ffs_db",               /* FreeFileSync on Windows */
        ".sync.ffs_db",              /* FreeFileSync elsewhere */
        "_gsdata_",                  /* GoodSync */
        "RCLONE_TEST",               /* rclone bisync --check-access */
    };

    return inbox_glob_any(patterns, sizeof(patterns) / sizeof(patterns[0]), name, len);
}

enum inbox_intent inbox_intent_of(const char *program)
{
    /* mv is missing, because it also unlinks its source. It accepts the reply to an unknown intent.
     */
    static const char *const replacers[] = { "tar",   "gtar", "bsdtar", "cpio",    "bsdcpio", "pax",
                                             "unzip", "7z*",  "cp",     "install", "ln" };

    if (strcmp(program, "rm") == 0)
        return INBOX_INTENT_DELETE;
    if (inbox_glob_any(replacers, sizeof(replacers) / sizeof(replacers[0]), program,
                       strlen(program)))
        return INBOX_INTENT_REPLACE;
    return INBOX_INTENT_UNKNOWN;
}

/* Return the position of the dot before the last tag of a video or sound file; 0 if it has none. */
static size_t media_tag_at(const char *name, size_t len)
{
    enum file_kind kind = file_kind_of(name, len);
    size_t stem = file_stem_bytes(name, len), at = file_stem_bytes(name, stem);

    return (kind == FILE_KIND_VIDEO || kind == FILE_KIND_AUDIO) && at < stem ? at : 0;
}

bool inbox_is_intermediate(const char *name, size_t len)
{
    /* Formats are numbers, or begin with a protocol. ".french" and ".final" are no formats. */
    static const char *const tags[] = { ".temp",   ".fhls*",   ".fdash*",
                                        ".fhttp*", ".fvideo*", ".faudio*" };
    size_t at = media_tag_at(name, len), tag_len = file_stem_bytes(name, len) - at;

    if (at == 0)
        return false;
    for (size_t n = 0; n < sizeof(tags) / sizeof(tags[0]); n++)
        if (inbox_glob(tags[n], name + at, tag_len))
            return true;
    return inbox_glob(".f?*", name + at, tag_len) && name[at + 2] >= '0' && name[at + 2] <= '9';
}

size_t inbox_rewritten_name(const char *name, size_t len, char ret[NS_NAME_BYTES_MAX])
{
    size_t at = media_tag_at(name, len), stem = file_stem_bytes(name, len);

    if (at == 0 || len > NS_NAME_BYTES_MAX || !inbox_glob(".temp", name + at, stem - at))
        return 0;
    memcpy(ret, name, at);
    memcpy(ret + at, name + stem, len - stem);
    return at + len - stem;
}

bool inbox_is_playlist(const char *name, size_t len)
{
    return file_kind_of(name, len) == FILE_KIND_PLAYLIST;
}

const char *inbox_why_text(enum inbox_why why)
{
    static const char *const texts[] = {
        [INBOX_FOR_BYTES] = "looks unfinished",
        [INBOX_FOR_HOLES] = "looks unfinished: parts of it were never written",
        [INBOX_FOR_VIDEO] = "is a sidecar file, and waits briefly for its video",
        [INBOX_FOR_STEM] = "waits briefly for files of the same name with other extensions",
        [INBOX_FOR_PLAYLIST] = "looks unfinished: the playlist has no end yet",
        [INBOX_FOR_PARTS] = "looks unfinished: part of a recording whose playlist has no end yet",
        [INBOX_FOR_START] = "looks unfinished: may be the first part of a recording",
        [INBOX_FOR_MERGE] = "looks unfinished: an intermediate file of a download",
        [INBOX_FOR_RIGHTS] = "the owner of its folder in the inbox may not write to that folder of "
                             "the library -> permit it (chgrp, chmod), or publish the file as the "
                             "user who runs the mount: vstackfs inbox publish NAME",
        [INBOX_FOR_ORIGINAL] = "is a copy of the library file of that name, which a move would "
                               "remove next; it takes that place then, or is dropped after a day",
        [INBOX_FOR_PRIVACY] = "its folder is more private than that of the library; unless the "
                              "folder is opened within a minute, it is published as a private file",
        [INBOX_FOR_SYNC] = "stays, because a two-way sync such as Syncthing has marked its folder, "
                           "and would delete a published file on the other devices -> sync with a "
                           "folder of the library instead",
    };

    return texts[why];
}

bool inbox_waits_for_number(enum inbox_why why)
{
    return why == INBOX_FOR_VIDEO || why == INBOX_FOR_STEM;
}

enum inbox_verdict inbox_decide(const struct inbox_facts *f)
{
    /* Programs create empty placeholders and fill them later, but a hidden file such as .nomedia is
     * meant to be empty. "._NAME" is a placeholder of macOS. */
    bool is_marker =
        f->name[0] == '.' && !file_is_apple_double(f->name, f->len) && !f->name_is_taken;

    if (f->writers || inbox_is_temporary(f->name, f->len) || S_ISDIR(f->attr->mode))
        return INBOX_LEAVE;
    if (f->is_at_top && inbox_is_ignore_marker(f->name, f->len))
        return INBOX_LEAVE;
    if (!S_ISREG(f->attr->mode))
        return INBOX_PUBLISH; /* A link or a device is complete when it is made. */
    if ((f->attr->flags & NS_F_FLUSHED) == 0)
        return INBOX_LEAVE; /* The upload was interrupted, and its writer may continue. */
    if (f->attr->size == 0)
        return is_marker ? INBOX_PUBLISH : INBOX_WAIT;
    return f->why != INBOX_FOR_NOTHING ? INBOX_WAIT : INBOX_PUBLISH;
}

/* rules: the decisions of the inbox, as functions without side effects.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_MOUNT_INBOX_RULES_H
#define VS_FS_MOUNT_INBOX_RULES_H

#include "common/base/file_kind.h"
#include "meta/model/types.h"

/* Names that programs use while they write. '*' matches any bytes, '?' one byte, all other bytes
 * themselves. Other names that begin with a dot are published. */
extern const char *const inbox_temporary_patterns[];
extern const unsigned inbox_temporary_pattern_count;

/* Match '*' and '?' against bytes. There are no classes and no escapes, and a leading dot is not
 * special. The time is proportional to `len` times the length of the pattern. */
bool inbox_glob(const char *pattern, const char *name, size_t len);
bool inbox_glob_any(const char *const patterns[], size_t count, const char *name, size_t len);
/* Say whether the name matches a temporary pattern. */
bool inbox_is_temporary(const char *name, size_t len);
/* Say whether a file of this name hides its directory from a media server. Directly in the inbox it
 * is not published, because it would hide the whole library. */
bool inbox_is_ignore_marker(const char *name, size_t len);

/* Say whether a two-way sync tool marks its folder with a file or directory of this name. */
bool inbox_is_sync_marker(const char *name, size_t len);

/* Say whether this is the name of a file that yt-dlp deletes or renames when it has finished: a
 * track, "NAME.fFORMAT.EXT", or the output of a postprocessor, "NAME.temp.EXT". */
bool inbox_is_intermediate(const char *name, size_t len);
/* If this is "NAME.temp.EXT", write "NAME.EXT" and return its length; else return 0. */
size_t inbox_rewritten_name(const char *name, size_t len, char ret[NS_NAME_BYTES_MAX]);

/* Say whether this is the name of an HLS playlist or a DASH manifest. */
bool inbox_is_playlist(const char *name, size_t len);

/* What to do with a file of the inbox. It is settled if it is complete (a FLUSH or RELEASE followed
 * its last write), is not being written, and has no temporary name. */
enum inbox_verdict {
    INBOX_LEAVE,   /* Do nothing, because the file is incomplete. */
    INBOX_WAIT,    /* The file is empty or looks unfinished: publish it later. */
    INBOX_PUBLISH, /* The file is settled. */
};

/* Reasons why a complete file may still wait. */
enum inbox_why {
    INBOX_FOR_NOTHING,
    INBOX_FOR_BYTES, /* By its container, more bytes belong to it. */
    INBOX_FOR_HOLES, /* It has ranges that were never written. */
    INBOX_FOR_VIDEO, /* It is a sidecar file, and its video may be still to come. */
    INBOX_FOR_STEM,  /* Another file of its stem may be still to come, and need a number. */
    /* It is a playlist without an end, which a recorder replaces again and again. */
    INBOX_FOR_PLAYLIST,
    INBOX_FOR_PARTS,    /* A playlist without an end in the same directory names it. */
    INBOX_FOR_START,    /* It may be the first part of a recording, whose playlist follows. */
    INBOX_FOR_MERGE,    /* See inbox_is_intermediate(). */
    INBOX_FOR_RIGHTS,   /* The owner of its directory may not write to the target directory. */
    INBOX_FOR_ORIGINAL, /* See fs/mount/inbox/original.c. */
    INBOX_FOR_PRIVACY,  /* See fs/mount/inbox/private.c. */
    INBOX_FOR_SYNC,     /* See fs/mount/inbox/synced.c. */
};
/* Return the reason as text for users; NULL if there is none. */
const char *inbox_why_text(enum inbox_why why);
/* Say whether the file waits only to learn its number from another file. */
bool inbox_waits_for_number(enum inbox_why why);

/* What a program means by an unlink in the inbox. */
enum inbox_intent {
    INBOX_INTENT_UNKNOWN,
    INBOX_INTENT_DELETE,
    INBOX_INTENT_REPLACE, /* It needs the name for another file. */
};
/* Return the intent of the program with this name, as in /proc/PID/comm. */
enum inbox_intent inbox_intent_of(const char *program);

struct inbox_facts {
    const struct ns_attr *attr; /* committed attributes */
    const char *name;
    size_t len;
    bool is_at_top;     /* whether it is directly in the inbox */
    bool writers;       /* whether the file is open for writing */
    bool name_is_taken; /* in the tree */
    enum inbox_why why;
};
enum inbox_verdict inbox_decide(const struct inbox_facts *f);

#endif

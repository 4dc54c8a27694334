/* mount_flags: the options that mount(8) calls independent of the file system, as flags of
 * mount(2).
 *
 * Those that say how to mount (ro, nosuid, noatime, ...) are flags; those for mount(8) itself or
 * for the boot (noauto, nofail, _netdev, x-..., comment=...) mean nothing here, and neither does
 * what a kernel of today ignores (mand, iversion, silent).
 *
 * Pure functions. Threads: any. */
#ifndef VS_FS_MOUNT_OPTIONS_MOUNT_FLAGS_H
#define VS_FS_MOUNT_OPTIONS_MOUNT_FLAGS_H

/* The default flags of a mount, as in libfuse. */
#define MOUNT_FLAGS_DEFAULT (MOUNT_FLAG_NOSUID | MOUNT_FLAG_NODEV)

/* The values are those of mount(2). */
enum mount_flag {
    MOUNT_FLAG_RDONLY = 1,
    MOUNT_FLAG_NOSUID = 2,
    MOUNT_FLAG_NODEV = 4,
    MOUNT_FLAG_NOEXEC = 8,
    MOUNT_FLAG_SYNC = 16,
    MOUNT_FLAG_REMOUNT = 32,
    MOUNT_FLAG_DIRSYNC = 128,
    MOUNT_FLAG_NOSYMFOLLOW = 256,
    MOUNT_FLAG_NOATIME = 1024,
    MOUNT_FLAG_NODIRATIME = 2048,
    MOUNT_FLAG_RELATIME = 1 << 21,
    MOUNT_FLAG_STRICTATIME = 1 << 24,
    MOUNT_FLAG_LAZYTIME = 1 << 25,
};

/* Take one option ("nosuid", "x-gvfs-show", "comment=mine"). A later option overrides an earlier
 * one. If it is none of mount(8)'s, this returns false and leaves *flags as it was. */
bool mount_flags_take(unsigned long *flags, const char *option);

/* Say whether an option begins with context=, fscontext=, defcontext= or rootcontext=. These set
 * SELinux labels, which may have commas between double quotes. */
bool mount_flags_is_context(const char *option);
#define MOUNT_CONTEXTS_BYTES 2048
/* Append such an option to `text`, after a comma, quoted for the kernel and escaped for libfuse.
 * False: its value is empty or too long, or has a backslash or a stray quote. */
bool mount_flags_add_context(char text[MOUNT_CONTEXTS_BYTES], const char *option);

#define MOUNT_FLAGS_TEXT_BYTES 64
/* Write the flags that libfuse and fusermount3 know to `text`, as options that each follow a comma
 * (",ro,noexec"). Returns the other flags, which have to be set on the mount afterwards. The mount
 * of a user other than root is always nosuid and nodev. */
unsigned long mount_flags_text(unsigned long flags, bool is_root,
                               char text[MOUNT_FLAGS_TEXT_BYTES]);

#endif

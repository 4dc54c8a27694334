#!/usr/bin/env bash
# Released settings of folders, and a mirror of several folders (tests/released/*/folders.tar.xz), have the same effect with this build.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../folder_lib.sh"
need_root "the samples belong to root"

usb=$CASE_DIR/mirror
has_the_settings() {
    settings_are "$1" 'Cameras 1048576 home no-hold' 'Family/Proxies no'
    equal "df $1" "$(df_of "$MNT/Cameras")" '1048576 0 1048576'
}

for sample in "$ROOT"/tests/released/*/folders.tar.xz; do
    rm -rf "$CASE_DIR"/{folders,restored} "$usb"
    tar -C "$CASE_DIR" --xattrs -xf "$sample"
    DATA=$CASE_DIR/folders
    vs_mount
    has_the_settings "in the library"
    status_is '.mirrors[0] | [.folders, .left_out, .no_backup_bytes] | tojson' '[["Cameras","Family","Work"],["Family/Proxies"],12]'
    mirror 0 '[.complete, .copied, .removed]' '[true,0,0]' "$MNT"/{Cameras,Family,Work} "$usb"
    vs_umount

    DATA=$CASE_DIR/restored
    vs_mount
    vs mirror --restore "$usb" "$MNT"
    has_the_settings "after a restore"
    equal "the restored files" "$(files_in "$MNT")" 'Family/wedding=wedding Work/ad=ad'
    equal "the mode of the top directory" "$(stat -c %a "$MNT")" 751
    vs_umount
done

echo "== an encrypted mirror on a disk (locked.tar.xz)"
(umask 077 && echo 'correct horse battery' >"$WORK/key")
for sample in "$ROOT"/tests/released/*/locked.tar.xz; do
    rm -rf "$CASE_DIR"/{disk,restored}
    tar -C "$CASE_DIR" -xf "$sample"
    vs_mount
    mirror 0 .restore.copied 2 --restore "$CASE_DIR/disk" "$MNT" --key-file "$WORK/key"
    equal "the small file" "$(cat "$MNT/Family/wedding")" wedding
    seq -f %063.0f 2000 | cmp - "$MNT/Family/lines"
    vs_umount
done

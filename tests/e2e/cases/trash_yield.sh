#!/usr/bin/env bash
# The trash does not yield for one full disk among five, and small files yield before they fill the metadata disk.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

disks=()
for n in 1 2 3 4 5; do
    small_disk "$CASE_DIR/d$n" 100M
    disks+=(--disk "$CASE_DIR/d$n")
done
small_disk "$CASE_DIR/meta" 130M
at_exit() {
    unmount_small_disks "$CASE_DIR"/d[1-5] "$CASE_DIR/meta"
}
DATA=$CASE_DIR/meta/data
vs_mount "${disks[@]}" --superblock-size 64M
make_bytes "$WORK/video" $((2 * MIB))
cp "$WORK/video" "$MNT/deleted"
echo notes >"$MNT/notes"
rm "$MNT/deleted" "$MNT/notes"

fill_disk "$CASE_DIR/d5"
avoids_the_full_disk() {
    cp "$WORK/video" "$MNT/new.part"
    [ "$(vs_info "$MNT/new.part" .stored_as)" = rs:2+2 ]
}
await "$PATIENCE_S" avoids_the_full_disk
cp "$WORK/video" "$MNT/new"
equal "the trash beside a full disk" "$(trashed)" "deleted:deleted deleted:notes"

python3 - "$MNT/latest.jpg" <<'END'
import os, sys
for _ in range(600):
    with open(sys.argv[1], "wb") as file:
        file.write(os.urandom(60 << 10))
END
await "$PATIENCE_S" grep -q 'trash: small files may take' "$DATA/vstackfs.log"
at_least "small files in the trash" "$(vs_status .trash.small_bytes)" $((16 * 60 * 1024))
at_most "files in the trash" "$(vs_status .trash.files)" 550
trash restore "$MNT/notes" >/dev/null
trash restore "$MNT/deleted" >/dev/null
same "$WORK/video" "$MNT/deleted"

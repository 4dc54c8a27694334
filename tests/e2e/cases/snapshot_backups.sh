#!/usr/bin/env bash
# The recipes of docs/guide/BACKING_UP.md for restic and borg: a second run reads only what has changed.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "the recipes use a bind mount"
for tool in restic borg; do command -v $tool >/dev/null || skip "$tool is missing (packages restic and borgbackup)"; done

export RESTIC_PASSWORD=test RESTIC_REPOSITORY=$WORK/restic RESTIC_CACHE_DIR=$WORK/cache
export BORG_REPO=$WORK/borg BORG_BASE_DIR=$WORK/home BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK=yes
sed "s#/mnt/videos#$MNT#g; s#/mnt/snapshot#$WORK/view#g" "$ROOT/docs/guide/BACKING_UP.md" >"$WORK/page.md"
# bytes_read TOOL: runs its recipe on a mount with empty caches.
bytes_read() {
    DOC_CONSOLE_PROMPT='$ ' "$ROOT/tests/e2e/doc_console.py" "$WORK/page.md" "### $1" >&2
    vs_status .reads.bytes_from_stores
}

restic init >/dev/null
borg init --encryption none
vs_mount
for n in 1 2 3 4; do make_bytes "$MNT/$n.mkv" "$MIB"; done
touch -d '1 day ago' "$MNT"/*.mkv
echo note >"$MNT/note" # Borg always reads the newest file again.
for tool in restic borg; do
    vs_remount
    at_least "bytes of the first run of $tool" "$(bytes_read $tool)" $((4 * MIB))
done
make_bytes "$MNT/2.mkv" "$MIB"
for tool in restic borg; do
    vs_remount
    bytes=$(bytes_read $tool)
    at_least "bytes of the second run of $tool" "$bytes" "$MIB"
    at_most "bytes of the second run of $tool" "$bytes" $((2 * MIB - 1))
done
restic dump latest "$WORK/view/2.mkv" | cmp - "$MNT/2.mkv"
borg extract --stdout "::$(borg list --last 1 --short)" 2.mkv | cmp - "$MNT/2.mkv"

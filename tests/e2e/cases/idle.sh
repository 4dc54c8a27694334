#!/usr/bin/env bash
# A mount that nobody uses writes nothing: no file of its data directory changes. IDLE_S=600: for longer.
# limit: 1000
. "$(dirname "$0")/../lib.sh"

# mount_with_videos: a new library at $DATA on $MNT.
mount_with_videos() {
    mkdir -p "$MNT"
    vs_mount
    cp "$WORK/film" "$MNT/one.bin"
    cp "$WORK/film" "$MNT/inbox/two.bin"
    published "$MNT/two.bin"
}

# Two mounts are watched at once: a new one, and one that lacks a node and has removed a video.
make_bytes "$WORK/film" $((CHUNK + 1000))
DATA=$CASE_DIR/new MNT=$CASE_DIR/new.mnt mount_with_videos
mount_with_videos
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
rm "$MNT/one.bin"
vs_umount
mv "$DATA/nodes/n5" "$CASE_DIR/n5"
vs_mount
rm "$MNT/two.bin"
python3 "$ROOT/tests/e2e/idle.py" "${IDLE_S:-8}" "$CASE_DIR/new" "$DATA" || fail "something is written for ever"

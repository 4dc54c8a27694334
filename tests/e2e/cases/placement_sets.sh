#!/usr/bin/env bash
# A file stays on one set of five disks, through commits, appends, rewrites and restarts. So the loss of three of twelve
# disks leaves most files intact, and the disks still fill evenly.
. "$(dirname "$0")/../lib.sh"

FILES=200
disks=()
for n in $(seq 12); do
    mkdir "$CASE_DIR/d$n"
    setfattr -n user.vstack.disk -v hdd "$CASE_DIR/d$n"
    disks+=(--disk "$CASE_DIR/d$n")
done

# sets FILE: the different lists of nodes that its chunks have.
sets() {
    vs info "$1" --chunks | sed -n 's/^  chunk [0-9]*: //p' | sort -u
}
# last_set FILE: the nodes of its last chunk.
last_set() {
    vs info "$1" --chunks | sed -n 's/^  chunk [0-9]*: //p' | tail -n 1
}
append() {
    dd if="$CASE_DIR/piece" of="$MNT/video" bs=1M oflag=append conv=notrunc status=none
}

has_one_set() {
    [ "$(sets "$1" | wc -l)" -eq 1 ]
}

# ---- one file ----
# Nothing is rebalanced while a disk is away.
vs_mount "${disks[@]}"
vs_umount
mv "$CASE_DIR/d12" "$CASE_DIR/away12"
vs_mount --repair-after 3600
make_bytes "$CASE_DIR/piece" $((MIB + 1))
python3 - "$MNT/video" <<'PY'
import os, sys
with open(sys.argv[1], "wb", buffering=0) as f:
    for _ in range(3):
        f.write(os.urandom(5 << 20))
        os.fsync(f.fileno())
PY
home=$(sets "$MNT/video")
equal "nodes after three commits" "$(wc -w <<<"$home")" 5
append
vs_remount --repair-after 3600
append
dd if="$CASE_DIR/piece" of="$MNT/video" bs=1M seek=2 conv=notrunc status=none
truncate -s -1000 "$MNT/video"
equal "nodes after appends, a restart and a rewrite" "$(sets "$MNT/video")" "$home"

vs_remount --repair-after 3600
cat "$MNT/video" >/dev/null
equal "disks that a playback reads" "$(vs_status '[.nodes[] | select(.read_bytes > 1000000)] | length')" 3

# While a disk is away, one other disk takes its fragments.
away=$(vs_status ".nodes[] | select(.id == \"${home%% *}\") | .path")
vs_umount
mv "$away" "$CASE_DIR/away"
vs_mount --repair-after 3600
cat "$CASE_DIR/piece"{,,,,,,,,} >>"$MNT/video"
equal "nodes while a disk is away" "$(sets "$MNT/video" | tr ' ' '\n' | sort -u | wc -l)" 6
equal "the other four fragments" "$(last_set "$MNT/video" | cut -d ' ' -f 2-)" "${home#* }"
vs_umount
mv "$CASE_DIR/away" "$away"
vs_mount --repair-after 3600
append
equal "nodes when it is back" "$(last_set "$MNT/video")" "$home"
sum=$(sha256_of "$MNT/video")
vs_umount
mv "$CASE_DIR/away12" "$CASE_DIR/d12"
vs_mount
await "$PATIENCE_S" has_one_set "$MNT/video"

# A drained disk is replaced by one other disk.
drained=$(last_set "$MNT/video" | cut -d ' ' -f 3)
vs node drain "$drained" --mount "$MNT"
await "$PATIENCE_S" status_is ".nodes[] | select(.id == \"$drained\") | .fragments" 0
await "$PATIENCE_S" has_one_set "$MNT/video"
vs_remount
equal "checksum" "$(sha256_of "$MNT/video")" "$sum"
vs_umount

# ---- many files, in a new library ----
rm -rf "$DATA" "$CASE_DIR"/d[0-9]*/*
vs_mount "${disks[@]}" --repair-after 3600
# A hole ends a chunk, so each of these small files has four.
python3 - "$FILES" "$WORK" "$MNT" <<'PY'
import os, sys
for n in range(int(sys.argv[1])):
    data = os.urandom(70000)
    for directory in sys.argv[2:]:
        with open(f"{directory}/video-{n}", "wb", buffering=0) as f:
            for piece in range(4):
                f.seek(piece * 150000)
                f.write(data)
PY
at_least "chunks of a file" "$(vs info "$MNT/video-0" --chunks | grep -c '^  chunk [0-9]*: n')" 4
await "$PATIENCE_S" status_is '[.nodes[].fragment_bytes] | (max - min) / max <= 0.1' true
vs_umount
for n in 1 2 3; do mv "$CASE_DIR/d$n" "$CASE_DIR/lost$n"; done
vs_mount --repair-after 3600
intact=0
for file in "$WORK"/*; do
    ! cmp -s "$file" "$MNT/${file##*/}" || intact=$((intact + 1))
done
echo "intact after the loss of 3 of 12 disks: $intact of $FILES"
at_least "intact files" "$intact" $((FILES * 85 / 100))

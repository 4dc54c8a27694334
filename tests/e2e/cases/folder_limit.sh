#!/usr/bin/env bash
# The limit of a folder refuses only growth, shows in df, and counts what find counts.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../folder_lib.sh"

# fill FILE: writes blocks of 64 KiB until one is refused.
fill() {
    refute dd if=/dev/zero of="$1" bs=64K count=1000 status=none
    finds 'No space left' <"$CASE_DIR/said"
}

vs_mount
A=$MNT/a B=$MNT/a/sub/b OUT=$MNT/out
mkdir -p "$B" "$OUT" "$WORK/usb"
make_bytes "$A/old" $((2 * MIB))
make_bytes "$OUT/big" $((9 * MIB))

# ---- the command
vs_refused 'expected limit=, trash=, scheme=, mirror= or disks=' folder "$A" trash=off size=1M
vs_refused 'limit must be a size' folder "$A" trash=off limit=much
vs_refused 'trash must be auto, hold' folder "$A" limit=8M trash=never
vs_refused 'disks must be all or home' folder "$A" scheme=replicate:3 disks=ssd
vs_refused 'not a redundancy scheme' folder "$A" limit=8M scheme=raid5
vs_refused 'given twice' folder "$A" limit=8M limit=9M
vs_refused 'more than this limit.*--force' folder "$A" trash=off limit=1M
vs_refused 'not a folder' folder "$A/old" limit=8M
equal "the settings after refusals" "$(vs folder --json --mount "$MNT" | jq length)" 0
equal "the output" "$(vs folder "$A" limit=8M trash=no-hold scheme=replicate:3 mirror=yes)" \
    "$A: 2.0 MiB of at most 8.0 MiB  trash=no-hold  scheme=replicate:3"
vs folder "$B" limit=3M >/dev/null
equal "the listing" "$(vs folder --mount "$MNT" | cut -d : -f 1 | sort | xargs)" "$A $B"

# ---- nested limits, and df
equal "df of a file" "$(df_of "$A/old")" "$((8 * MIB)) $((2 * MIB)) $((6 * MIB))"
equal "df of the rest" "$(df -B1 --output=size "$OUT" | tail -1 | awk '{ print ($1 > 100000000) }')" 1
mkdir "$B/new"
fill "$B/new/file"
equal "the inner limit" "$(stat -c %s "$B/new/file")" $((3 * MIB))
equal "the state" "$(vs_status .state)" ok
problems_of folder_full | finds -F 'The folder /a/sub/b is at its limit'
cured_at_once folder_full 'vstackfs folder'
fill "$B/second"
equal "the outer limit" "$(stat -c %s "$B/second")" $((3 * MIB))
equal "df below a full folder" "$(df_of "$B")" "$((1024 * MIB)) $((6 * MIB)) 0"

# ---- what always works, at the limit and above it
refute bash -c "echo small >'$A/small'"
refute fallocate -l 1M "$A/small"
refute fallocate -n -l 1M "$A/small"
dd if=/dev/urandom of="$A/old" bs=64K count=4 conv=notrunc status=none
ln "$OUT/big" "$B/link"
refute bash -c "echo more >>'$OUT/big'"
mv "$B/link" "$A/moved"
mkdir "$OUT/tree" && cp "$A/old" "$OUT/tree" && mv "$OUT/tree" "$A"
mkdir "$MNT/inbox/a" && make_bytes "$MNT/inbox/a/upload.bin" "$MIB"
await "$PATIENCE_S" test -e "$A/upload.bin"
usage_is_exact "$A" "$B"
before=$(date +@%s.%N)
rm -r "$A/sub" "$A/old"
usage_is_exact "$A"
vs undo --since "$before" "$A" >/dev/null
usage_is_exact "$A" "$B"
vs mirror "$MNT" "$WORK/usb" >/dev/null
rm "$A/old"
vs mirror --restore "$WORK/usb" "$MNT" >/dev/null
same "$A/old" "$WORK/usb/a/old"
vs_kill9
force_umount "$MNT"
vs_mount
refute bash -c "echo small >'$A/small'"
usage_is_exact "$A" "$B"

# ---- deleted files free it at once; a size that was set beforehand, as Windows does, is no way around it
find "$A" -type f -delete
lacks_problem folder_full
truncate -s 20M "$A/sparse"
refute dd if=/dev/zero of="$A/sparse" bs=64K count=1 conv=notrunc status=none
rm "$A/sparse"

# ---- open files count, and parallel writers do not overshoot
exec {open}>"$A/open"
head -c "$MIB" /dev/zero >&"$open"
for n in 1 2 3 4; do dd if=/dev/zero of="$A/$n" bs=64K count=100 status=none 2>/dev/null & done
wait
equal "the usage after parallel writers" "$(find_sum "$A")" $((8 * MIB))
mv "$A/open" "$OUT"
usage_is_exact "$A"
exec {open}>&-

vs folder "$A" limit=1M --force >/dev/null
vs folder "$A" limit=none >/dev/null
cp "$OUT/big" "$A"
usage_is_exact "$B"

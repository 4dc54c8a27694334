#!/usr/bin/env bash
# While a disk is down, the metadata snapshot is stored with a narrower scheme, and cannot be converted. `status` does not count
# it among the user's files whose conversion is blocked.
. "$(dirname "$0")/../lib.sh"

has_narrow_chunks() {
    vs df -v --mount "$MNT" | finds '^rs:2+2'
}

# The report is complete when repair has read the settings after $1 (ms since the epoch), and looks at no file.
repair_has_looked_since() {
    local age_max=$(($(date +%s%3N) - $1)) # The status is made later, so its age errs on the safe side.
    { "$VSTACKFS" status --json --mount "$MNT" || :; } >"$WORK/status.json"
    jq -e --argjson age_max $age_max '.repair | .state == "idle" and .settings_age_ms < $age_max' "$WORK/status.json"
}

blocked_files() {
    await "$PATIENCE_S" repair_has_looked_since "$(date +%s%3N)" >/dev/null
    jq .repair.recode_stuck_files "$WORK/status.json"
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir -p "$WORK"/disks/{1..5}
vs_mount --disk="$WORK"/disks/{1..5}
cp "$WORK/video" "$MNT/a.ts"
await_full_redundancy
vs_umount
rm -r "$WORK/disks/3"
vs_mount
await "$PATIENCE_S" has_narrow_chunks

# A new rule makes repair look at every file.
vs redundancy config cold=rs:3+2 hot=replicate:4 --mount "$MNT"
equal "files whose conversion is blocked" "$(blocked_files)" 0

vs redundancy set "$MNT/a.ts" replicate:5
equal "files whose conversion is blocked" "$(blocked_files)" 1

#!/usr/bin/env bash
# What looks like damage is held, with an alert: broken replacements of videos, ransomware, and mass deletions.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

printf '#!/bin/sh\ncat >>"%s"\n' "$WORK/alerts" >"$WORK/command"
chmod 700 "$WORK/command"
vs_mount --alert-command "$WORK/command" -o alert-interval=1

sample=$(make_video mkv small)
ffmpeg -nostdin -v error -i "$sample" -t 1.5 -c copy "$WORK/short.mkv"
ffmpeg -nostdin -v error -i "$sample" -vn -c:a pcm_s16le "$WORK/sound.mkv"
ffmpeg -nostdin -v error -i "$sample" -c copy "$WORK/good.mp4"
make_bytes "$WORK/noise" 100000
for name in good shorter truncated sound noise emptied; do cp "$sample" "$MNT/$name.mkv"; done
# Only settled videos that the library has nowhere else raise an alarm.
touch -d '2 hours ago' "$MNT"/*.mkv
truncate -s 70000 "$WORK/short.mkv" # Smaller files are not examined.
described

cat "$WORK/good.mp4" >"$MNT/good.mkv"
cp "$WORK/short.mkv" "$MNT/shorter.mkv.part"
described
mv "$MNT/shorter.mkv.part" "$MNT/shorter.mkv"
truncate -s 70000 "$MNT/truncated.mkv"
cp "$WORK/sound.mkv" "$MNT/sound.mkv"
cp "$WORK/noise" "$MNT/noise.mkv"
: >"$MNT/emptied.mkv"
HOLDS='[.entries[] | "\(.path) \(.hold)"] | sort | join(", ")'
held="emptied.mkv unreadable, noise.mkv unreadable, shorter.mkv shorter, sound.mkv no_video, truncated.mkv shorter"
await "$PATIENCE_S" trash_is "$HOLDS" "\"${held/unreadable, /unreadable, good.mkv null, }\""
await "$PATIENCE_S" status_is .cause trash_hold
reported vs status "$MNT" | finds '5 held'
await "$PATIENCE_S" grep -q 'looks damaged' "$WORK/alerts"
paste_remedy trash_hold 'trash ls'
paste_remedy trash_hold 'undo --dry-run'

# Neither emptying nor turning the trash off ends a hold.
trash empty >/dev/null
trash config days=0 >/dev/null
vs_remount
trash config days=7 >/dev/null
trash_is "$HOLDS" "\"$held\""
trash restore "$MNT/shorter.mkv" >/dev/null
same "$sample" "$MNT/shorter.mkv"
equal "released by path" "$(trash release "$MNT/noise.mkv" --json | jq -c '[.released, .trash.held_files]')" '[1,3]'
rm "$MNT/shorter.mkv"
cured_at_once trash_hold 'trash release'
await "$PATIENCE_S" status_is .state ok

# ---- a transcoder that deletes or moves the original first ---------------------------------------

for name in deleted moved; do cp "$sample" "$MNT/$name.mkv"; done
touch -d '5 minutes ago' "$MNT/moved.mkv" # A recorder moves its clips at once.
described
rm "$MNT/deleted.mkv"
cp "$WORK/short.mkv" "$MNT/deleted.mkv"
mv "$MNT/moved.mkv" "$MNT/moved.old"
cp "$WORK/sound.mkv" "$MNT/moved.mkv"
rm "$MNT/moved.old"
await "$PATIENCE_S" trash_is '[.entries[].hold | values] | join(" ")' '"shorter no_video"'
trash release >/dev/null

# ---- ransomware ----------------------------------------------------------------------------------

ransom_and_undo 12
await "$PATIENCE_S" status_is .trash.held_files 0

# ---- a mass deletion of older files --------------------------------------------------------------

rm -r "${MNT:?}"/{videos,*.mkv}
trash empty >/dev/null
mkdir "$MNT/archive"
for n in $(seq 100); do echo "$n" >"$MNT/archive/$n.jpg"; done
touch -d '1 year ago' "$MNT/archive"/*
rm "$MNT"/archive/{1..5}.jpg
status_is .trash.held_files 0
rm -r "$MNT/archive"
equal "files that emptying leaves" "$(trash empty --json | jq .trash.files)" 100
equal "the hold" "$(vs_status '"\(.trash.hold) \(.trash.held_files)"')" "mass_change 100"
trash restore "$MNT/archive" >/dev/null
equal "restored files" "$(cat "$MNT"/archive/{1..100}.jpg)" "$(seq 100)"
status_is .trash.held_files 0
rm "$MNT"/archive/{4..100}.jpg
for n in 1 2 3; do mv "$MNT/archive/$n.jpg" "$MNT/archive/$n"; done
trash empty "$MNT/archive" >/dev/null

# ---- policies ------------------------------------------------------------------------------------

mkdir -p "$MNT/archive/below" "$MNT/scratch"
trash policy "$MNT/archive" hold >/dev/null
trash policy "$MNT/scratch" off >/dev/null
equal "an inherited policy" "$(trash policy "$MNT/archive/below")" "policy: hold, set on /archive"
vs_refused "expected auto, hold" trash policy "$MNT/archive" never
vs_refused "not a directory" trash policy "$MNT/archive/1" off
refute setfattr -n user.vstack.trash -v off "$MNT/archive"
echo text | tee "$MNT/archive/below/a" >"$MNT/scratch/a"
rm "$MNT/archive/below/a" "$MNT/archive/1" "$MNT/scratch/a"
equal "holds by policy" "$(trash ls --json | jq -r "$HOLDS")" "archive/1 policy, archive/below/a policy"
reported vs status "$MNT" | finds 'with the policy hold'
equal "released by path" "$(trash release "$MNT/archive/below" --json | jq -c '[.released, .trash.hold]')" '[1,"policy"]'
trash release >/dev/null
since=@$(date +%s.%N)
echo newer | tee "$MNT/archive/new" >"$MNT/archive/2"
printf x >"$MNT/archive/3" # Its revert makes the file grow, like an append.
vs undo --since "$since" "$MNT/archive" >/dev/null
equal "what an undo has removed or reverted" "$(trash ls --json | jq -r ".entries |= map(select(.hold)) | $HOLDS")" \
    "archive/2 policy, archive/3 policy, archive/new policy"
equal "a removed policy" "$(trash policy "$MNT/archive" inherit)" "policy: auto"

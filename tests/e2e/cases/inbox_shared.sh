#!/usr/bin/env bash
# Root mounts, a household copies in: one command opens the inbox for a group. Who may write there may
# add to the library, and do no more to its folders than by hand.
. "$(dirname "$0")/../lib.sh"
need_nobody

media=4000 anna=4001 bert=4002 guest=4003 # no such users: numbers are enough
as() { # as UID GROUPS COMMAND...
    local uid=$1 groups=$2
    shift 2
    setpriv --reuid "$uid" --regid "$uid" --groups "$groups" -- "$@"
}
as_anna() { as $anna $media "$@"; }
as_bert() { as $bert $media "$@"; }
as_guest() { as $guest $guest "$@"; }
reason() {
    vs inbox ls --json --mount "$MNT" | jq -er --arg n "$1" '.files[] | select(.name == $n) | .reason'
}
waits_for_rights() {
    [[ "$(reason "$1")" == *"may not write to that folder"* ]]
}

chmod 755 "$WORK"
film=$WORK/film.mkv
cp "$(make_video mkv small)" "$film"
chmod 644 "$film"
vs_mount
mkdir "$MNT/Series" "$MNT/Shared"
chgrp $media "$MNT/Shared"
chmod 2775 "$MNT/Shared"
refute as_anna cp "$film" "$MNT/inbox/early.mkv"
equal "why" "$(tail -n 1 "$CASE_DIR/said" | grep -o 'Permission denied')" "Permission denied"

# The one command. It is kept.
chgrp $media "$MNT/inbox" && chmod 2775 "$MNT/inbox"
vs_remount -o alias=3600 # for what rsync does after its close
equal "the inbox" "$(stat -c '%a %g' "$MNT/inbox")" "2775 $media"

# Copy in, break off, resume, list.
as_anna cp "$film" "$MNT/inbox/anna.mkv"
await 20 same "$film" "$MNT/anna.mkv"
equal "whose it is" "$(stat -c '%u %g %a' "$MNT/anna.mkv")" "$anna $media 644"
as_bert dd if="$film" of="$MNT/inbox/bert.mkv" bs=1000 count=70 status=none
await 20 reason bert.mkv
as_anna "$VSTACKFS" inbox ls --mount "$MNT" | grep -F bert.mkv | grep -F "looks unfinished"
as_bert rsync --inplace --append "$film" "$MNT/inbox/bert.mkv"
await 20 same "$film" "$MNT/bert.mkv"
equal "whose it is" "$(stat -c '%u %g' "$MNT/bert.mkv")" "$bert $media"
refute as_guest cp "$film" "$MNT/inbox/guest.mkv"

# What is in the library is not theirs: neither by hand, nor by way of the inbox.
refute as_bert rm -f "$MNT/anna.mkv"
refute as_bert cp "$film" "$MNT/Series/e1.mkv"
as_bert mkdir "$MNT/inbox/Series"
as_bert cp "$film" "$MNT/inbox/Series/e1.mkv"
await 20 waits_for_rights Series/e1.mkv
absent "$MNT/Series/e1.mkv"
as_bert mkdir "$MNT/inbox/Series/New"
absent "$MNT/Series/New"
as_bert chmod 777 "$MNT/inbox/Series"
as_bert touch -d 2001-01-01 "$MNT/inbox/Series"
equal "the folder of the library" "$(stat -c '%a %u' "$MNT/Series")" "755 0"
as_bert mv "$MNT/inbox/Series" "$MNT/inbox/Other"
exists "$MNT/Series"
as_bert mv "$MNT/inbox/Other" "$MNT/inbox/Series"
await 20 waits_for_rights Series/e1.mkv
vs inbox publish Series/e1.mkv --mount "$MNT" # root may
same "$film" "$MNT/Series/e1.mkv"

# A folder of the group takes it, and gives its group; a folder that he makes is his.
as_bert mkdir "$MNT/inbox/Shared" "$MNT/inbox/Own"
as_bert cp "$film" "$MNT/inbox/Shared/e2.mkv"
as_bert cp "$film" "$MNT/inbox/Own/e3.mkv"
await 20 same "$film" "$MNT/Shared/e2.mkv"
await 20 same "$film" "$MNT/Own/e3.mkv"
equal "whose they are" "$(stat -c '%u %g' "$MNT/Shared/e2.mkv" "$MNT/Own" "$MNT/Own/e3.mkv" | uniq)" "$bert $media"

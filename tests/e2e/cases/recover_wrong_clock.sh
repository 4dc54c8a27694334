#!/usr/bin/env bash
# After a recovery the machine runs with a wrong clock, and loses its metadata again during the deletion hold. Each recovery must
# give the library as it last was.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/trash_lib.sh"

lose_and_recover() {
    settle_and_unmount
    rm -r "$DATA"
    recover --yes
}

mkdir /srv/disk{1..5}
vs_mount --disk=/srv/disk{1..5}
mkdir "$MNT/Family"
cp holiday.mkv "$MNT/Family/0.mkv"
lose_and_recover

round=0
for hours in -168 8760 -8760 0; do
    echo "== the clock is ahead by $hours hours"
    round=$((round + 1))
    set_clock $hours
    mount_with_clock
    mv "$MNT/Family/$((round - 1)).mkv" "$MNT/Family/$round.mkv"
    rm -f "$MNT"/Family/*.txt
    echo "$round" >"$MNT/Family/$round.txt"
    vs trash policy "$MNT/Family" hold
    vs trash config days=$((round + 10))
    lose_and_recover
    vs_mount
    equal "the names" "$(cd "$MNT/Family" && echo *)" "$round.mkv $round.txt"
    same holiday.mkv "$MNT/Family/$round.mkv"
    equal "the small file" "$(cat "$MNT/Family/$round.txt")" $round
    vs trash policy "$MNT/Family" | finds hold
    equal "the retention of the trash" "$(vs trash config --json | jq .trash.days)" $((round + 10))
    vs_umount
done

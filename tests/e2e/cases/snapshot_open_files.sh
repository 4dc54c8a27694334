#!/usr/bin/env bash
# `now`, and so a mirror, is what a power cut would have left of files that stay open on any mount.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

cl_up
other=$CASE_DIR/other usb=$WORK/usb
cl_mount "$other"
mkdir "$usb" "$other/db"

# Like a database, it writes round N to its log, then to its pages, and then to its control file.
cat >"$WORK/database.py" <<'END'
import os, sys
PAGE = 70000
command, folder = sys.argv[1:3]
if command == "run":
    log, pages, control = (os.open(f"{folder}/{name}", os.O_RDWR | os.O_CREAT) for name in ("log", "pages", "control"))
    n = 0
    while not os.path.exists(sys.argv[3]):
        n += 1
        stamp = b"%010d" % n
        for fd, data, offset in ((log, stamp, 10 * (n - 1)), (pages, stamp * (PAGE // 10), 0), (control, stamp, 0)):
            os.pwrite(fd, data, offset)
            os.fsync(fd)
else:
    log, pages, control = (open(f"{folder}/{name}", "rb").read() for name in ("log", "pages", "control"))
    assert pages == pages[:10] * (PAGE // 10), "the pages are torn"
    rounds = len(log) // 10, int(pages[:10]), int(control)
    assert rounds[0] >= rounds[1] >= rounds[2] >= rounds[0] - 1, rounds
    print(*rounds)
END
rounds_of() { python3 "$WORK/database.py" check "$1"; }
round() { cat "$other/db/control" 2>/dev/null || echo 0; }
is_past() { [ $((10#$(round))) -gt "$1" ]; }
go_on() { await "$PATIENCE_S" is_past $((10#$(round) + 2)); }

python3 "$WORK/database.py" run "$other/db" "$WORK/stop" &
database=$!
go_on
for mount in "$MNT" "$other"; do
    snapshot=$mount/.vstack/snapshots/$(readlink "$mount/.vstack/snapshots/now")
    first=$(rounds_of "$snapshot/db")
    go_on
    equal "the snapshot, later" "$(rounds_of "$snapshot/db")" "$first"

    done_before=$((10#$(round) - 1))
    vs mirror --json "$mount" "$usb" >"$WORK/report"
    equal "the run" "$(jq -c '[.complete, .busy, .failed]' "$WORK/report")" '[true,[],[]]'
    copied=$(rounds_of "$usb/db")
    [ "${copied##* }" -ge "$done_before" ] || fail "the mirror has the rounds $copied, and $done_before was synced"
done

# A program saves by a rename, and a download goes on and is canceled. The snapshot keeps what was there.
echo old >"$other/db/settings"
echo new >"$other/db/settings.tmp"
echo begun >"$other/db/video.part"
snapshot=$MNT/.vstack/snapshots/$(readlink "$MNT/.vstack/snapshots/now")/db
vs mirror "$MNT" "$usb" >"$WORK/report"
mv "$other/db/settings.tmp" "$other/db/settings"
echo more >>"$other/db/video.part"
rm "$other/db/video.part"
echo later >"$other/db/later.part"
for copy in "$snapshot" "$usb/db"; do
    equal "the names in $copy" "$(cd "$copy" && echo *)" 'control log pages settings settings.tmp video.part'
    equal "their contents" "$(cat "$copy"/{settings,settings.tmp,video.part} | xargs)" 'old new begun'
    refute test -e "$copy/later.part"
done

# No version of this moment is kept, so an undo must fail, even after the close.
go_on
since=$(now)
go_on
touch "$WORK/stop"
wait $database
refute vs undo --since "$since" "$MNT/db" >"$WORK/undone"
finds 'db/pages: its content of that time was not kept' <"$WORK/undone"

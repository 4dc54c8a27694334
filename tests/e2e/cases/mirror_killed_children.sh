#!/usr/bin/env bash
# The mount of an encrypted mirror ends with a killed run, and the next run waits for that.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the run mounts in a namespace of its own"

s3_start
home=$CASE_DIR/home bucket=s3://films/$PREFIX
access=(--endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key")
(umask 077 && echo 'a passphrase' >"$WORK/key")
new_library "$home"
echo note >"$home/note"
mirror 0 .copied 1 "$home" "$bucket" "${access[@]}"
new_library "$home"

# killed_restore <SCRIPT: the script runs in place of the `setpriv` that starts the mount, and kills the run.
killed_restore() {
    local code=0
    mkdir -p "$WORK/bin"
    {
        echo '#!/bin/bash'
        echo "real=$(command -v setpriv); [[ \" \$* \" == *' mount -f '* ]] || exec \$real \"\$@\"; echo \$\$ >$WORK/child"
        cat
    } >"$WORK/bin/setpriv"
    chmod +x "$WORK/bin/setpriv"
    PATH=$WORK/bin:$PATH "$VSTACKFS" mirror --restore "$bucket" "$home" "${access[@]}" || code=$?
    equal "the exit code of the run" $code 137
}

echo "== the run is killed before its child has asked for a signal"
killed_restore <<'END'
kill -KILL $PPID
while [ "$(ps -o ppid= -p $$)" -eq $PPID ]; do sleep 0.01; done
exec $real "$@"
END
await "$PATIENCE_S" process_gone "$(cat "$WORK/child")"

echo "== the mount is slow to exit"
killed_restore <<'END'
until [ "${1##*/}" = vstackfs ]; do shift; done
kill -STOP $PPID
"$@" &
until grep -q ' /run/vstack-mirror ' /proc/self/mountinfo; do sleep 0.05; done
kill -KILL $PPID
sleep 3
kill $!
END
mirror 0 .restore.copied 1 --restore "$bucket" "$home" "${access[@]}"
equal "the note" "$(cat "$home/note")" note

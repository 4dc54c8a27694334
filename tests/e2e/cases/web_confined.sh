#!/usr/bin/env bash
# Code that runs inside the web server reaches nothing but the library, with and without Landlock (confinement_probe.c).
. "$(dirname "$0")/../lib.sh"
need_root "the server of the unit is root"

gcc -std=gnu23 -D_GNU_SOURCE -shared -fPIC -o "$WORK/probe.so" "$ROOT/tests/e2e/confinement_probe.c"
echo 'open sesame, please' >"$WORK/key"
chmod 600 "$WORK/key"
vs_mount --encrypt --key-file "$WORK/key"
echo note >"$MNT/note"

# probe NAME [VARIABLE=VALUE]
probe() {
    local log=$WORK/$1.log server
    touch "$WORK/$1"
    env LD_PRELOAD="$WORK/probe.so" PROBE_LIBRARY="$MNT" PROBE_SCRATCH="$WORK/$1" "${@:2}" \
        PROBE_FILES="$DATA/nodes/n1:$DATA/nodes/n1/store.id:$DATA/meta:$WORK/key:/dev/zero:/etc/passwd:/proc/$$/status" \
        "$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 >"$log" 2>&1 &
    server=$!
    await "$PATIENCE_S" grep -q 'ready on' "$log"
    equal "the listing" "$(curl -sS --noproxy '*' "http://$(sed -n 's/.*ready on //p' "$log")/api/list" | jq -r '.entries[].name')" note
    equal "capabilities and seccomp of all threads" "$(grep -hE '^(CapPrm|NoNewPrivs|Seccomp):' /proc/$server/task/*/status | sort -u | xargs)" \
        'CapPrm: 00000000000000cb NoNewPrivs: 1 Seccomp: 2'
    kill $server
    wait $server || :
    cat "$log"
    equal "attempts that succeed without the sandbox" "$(grep -c '^before allowed' "$log")" 24
    equal "attempts that fail in it" "$(grep -c '^confined refused' "$log")" 24
    [ -e "$WORK/$1.before" ]
    refute test -e "$WORK/$1.confined"
}

probe this-kernel
probe older-kernel PROBE_NO_LANDLOCK=1
finds 'This kernel has no Landlock' "$WORK/older-kernel.log"

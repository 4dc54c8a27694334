#!/usr/bin/env bash
# Three machines and a client, made by setup and join. While streams and an upload run, each machine is powered off in turn,
# and each is cut off; then all restart at once, in random order. No acknowledged byte is lost, no stream stalls and no
# upload fails while one machine is away, and the cluster returns to "ok" without a command.
# OUTAGE_STREAMS players of OUTAGE_KIB_S each; their videos have OUTAGE_MIB each; an outage lasts OUTAGE_S; SEED.
# limit: 3600
# alone: a stalled read fails it
. "$(dirname "$0")/../deploy_lib.sh"
default_timeouts

STREAMS=${OUTAGE_STREAMS:-20} KIB_S=${OUTAGE_KIB_S:-1024} VIDEO_MIB=${OUTAGE_MIB:-64} AWAY_S=${OUTAGE_S:-90}
RANDOM=${SEED:-1}
MNT=$CASE_DIR/home/mnt
SIZES=(5000 300000 $((CHUNK - 1)) $((2 * CHUNK + 100)))
VERDICT='"\(.state) \(.tolerates.machines)/\(.tolerates.of_machines)"'

is_ok() {
    dp_status_is home "$VERDICT" "ok 1/3" && status_is "$VERDICT" "ok 1/3"
}

await_ok() { # WHAT
    local began=$SECONDS
    await "$PATIENCE_S" is_ok
    echo "$(date +%T) $1: ok after $((SECONDS - began)) s"
}

# The name of an upload ends with the number of its content.
upload() {
    local count=0 name
    until [ -e "$WORK/end" ] || process_gone $$; do
        name=upload-$count.$((count % ${#SIZES[@]}))
        if dd if="$WORK/pool.${name##*.}" of="$MNT/$name" bs=1M conv=fsync status=none 2>>"$WORK/errors"; then
            echo "$name" >>"$WORK/acknowledged"
        fi
        count=$((count + 1))
        sleep 0.5 # the pace of the load
    done
}

uploads_exceed() {
    [ "$(wc -l <"$WORK/acknowledged")" -gt "$1" ]
}

outage() { # OFF ON NAME
    local before
    echo "$(date +%T) $1 $3"
    "$1" "$3"
    before=$(wc -l <"$WORK/acknowledged")
    sleep "$AWAY_S" # the length of the fault
    await "$PATIENCE_S" uploads_exceed $((before + ${#SIZES[@]}))
    echo "$(date +%T) $(($(wc -l <"$WORK/acknowledged") - before)) uploads without $3"
    "$2" "$3"
    await_ok "$3 is back"
}

dp_cluster
dp_machine home
# The videos together are larger than this cache, so the streams keep reading from the nodes.
sed -i "s/^OPTIONS=.*/OPTIONS=-o cache=$((STREAMS * VIDEO_MIB / 3))M/" "$(dp_config home)/mount.conf"
dp_invite client/home
dp_on home vstackfs join "$WORK/home.invitation"
await_ok "setup"
for i in "${!SIZES[@]}"; do make_bytes "$WORK/pool.$i" "${SIZES[i]}"; done
videos=()
for i in $(seq "$STREAMS"); do
    videos+=("video-$i")
    make_bytes "$WORK/video-$i" $((VIDEO_MIB * MIB))
    cp "$WORK/video-$i" "$MNT/"
done
await_ok "the videos are stored"

# ---- one machine at a time ----
touch "$WORK/acknowledged" "$WORK/errors"
python3 "$ROOT/tests/e2e/streams.py" "$WORK" "$MNT" $((KIB_S * 1024)) "${videos[@]}" >"$WORK/played" &
players=$!
upload &
uploader=$!
for name in alpha beta gamma; do outage dp_power_off dp_power_on $name; done
for name in alpha beta gamma; do outage dp_cut dp_reconnect $name; done
kill $players
wait $players || fail "a stream failed"
read -r stalls longest_ms <"$WORK/played"
echo "$STREAMS streams read $(($(vs_status .reads.bytes_from_stores) / MIB)) MiB from the nodes; longest read $longest_ms ms"
equal "playback stalls" "$stalls" 0
equal "errors of uploads" "$(cat "$WORK/errors")" ""

# ---- all machines at once ----
for name in alpha beta gamma; do dp_power_off $name; done
off=(alpha beta gamma)
while [ ${#off[@]} -gt 0 ]; do
    i=$((RANDOM % ${#off[@]}))
    sleep $((RANDOM % 5)) # Machines take different times to boot.
    echo "$(date +%T) dp_power_on ${off[i]}"
    dp_power_on "${off[i]}"
    off=("${off[@]:0:i}" "${off[@]:i+1}")
done
await "$PATIENCE_S" uploads_exceed $(($(wc -l <"$WORK/acknowledged") + ${#SIZES[@]}))
touch "$WORK/end"
wait $uploader
await_ok "all are back"

# ---- another mount, which has cached nothing, reads everything ----
dp_await_mount alpha
for name in "${videos[@]}"; do same "$WORK/$name" "$CASE_DIR/alpha/mnt/$name"; done
while read -r name; do same "$WORK/pool.${name##*.}" "$CASE_DIR/alpha/mnt/$name"; done <"$WORK/acknowledged"
echo "$(wc -l <"$WORK/acknowledged") acknowledged uploads are intact; $(wc -l <"$WORK/errors") errors while all machines were off"

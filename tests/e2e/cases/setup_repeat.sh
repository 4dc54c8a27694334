#!/usr/bin/env bash
# setup and join check their arguments before they change anything, and can be repeated after a power cut
# (long/setup_interrupted.sh tries every step). Repeating a finished command restarts nothing. An invitation works once, and only for its role.
. "$(dirname "$0")/../deploy_lib.sh"

A=$CASE_DIR/alpha B=$CASE_DIR/beta
# interrupted NAME ARGUMENT...: kill the command at its first rename, then at its second, and so on, until it finishes.
interrupted() {
    local count=1
    while dp_interrupt "$1" $count "${@:2}"; do count=$((count + 1)); done
    at_least "interruptions of $2" $count 3
}
processes() {
    cat "$CASE_DIR/$1"/units/*.pid
}

for name in alpha beta gamma; do dp_machine $name; done

# ---- refusals ----
dp_refused "give --address" dp_on alpha vstackfs setup --disk "$A/disk1"
for address in beta 127.0.0.1; do
    dp_refused "is not an address at which" dp_on alpha vstackfs setup --address $address --disk "$A/disk1"
done
dp_refused "give --disk" dp_on alpha vstackfs setup --address alpha
dp_refused "No such file" dp_setup alpha --disk "$A/missing"
dp_refused "given twice" dp_setup alpha --disk "$A/disk1/."
dp_refused "give --key-file" dp_setup alpha --encrypt
touch "$A/disk3/photo"
dp_refused "is not empty" dp_setup alpha --disk "$A/disk3"
rm "$A/disk3/photo"
dp_refused "not part of a cluster" dp_on alpha vstackfs invite beta
equal "files after refusals" "$(cd "$A" && echo etc/* disk*/* data*)" "etc/lock etc/mount.conf disk*/* data*"

# ---- interruptions ----
interrupted alpha setup --name alpha --address alpha --disk "$A/disk1" --disk "$A/disk2"
make_bytes "$WORK/video" $((INLINE * 2))
cp "$WORK/video" "$A/mnt/video"
dp_invite beta
interrupted beta join "$WORK/beta.invitation" --address beta --disk "$B/disk1" --disk "$B/disk2"
finds "2 machines, 4 disks" <"$WORK/out"
same "$WORK/video" "$B/mnt/video"

# ---- repetitions ----
before=$(processes alpha && processes beta)
dp_setup alpha | finds "2 machines, 4 disks"
dp_join beta | finds "2 machines, 4 disks"
equal "processes after a repetition" "$(processes alpha && processes beta)" "$before"
dp_join beta --disk "$B/disk3" | finds "2 machines, 5 disks"
dp_refused "already joined a cluster" dp_setup beta
dp_refused "vstackfs machine address" dp_on alpha vstackfs setup --address "$LAN.1"

# ---- invitations ----
join_gamma() {
    dp_on gamma vstackfs join "$@"
}
dp_refused "invitation was used before" join_gamma "$WORK/beta.invitation" --address gamma --disk "$CASE_DIR/gamma/disk1"
dp_invite viewer/gamma
dp_refused "is for a client" join_gamma "$WORK/gamma.invitation" --address gamma --disk "$CASE_DIR/gamma/disk1"
jq '.member = "machine/gamma"' "$WORK/gamma.invitation" >"$WORK/edited"
dp_refused "invitation of a storage machine" join_gamma "$WORK/edited" --address gamma --disk "$CASE_DIR/gamma/disk1"
absent "$CASE_DIR/gamma/etc/tls/ca.key"
join_gamma "$WORK/gamma.invitation" | finds "as a client"
same "$WORK/video" "$CASE_DIR/gamma/mnt/video"
dp_refused "Read-only" touch "$CASE_DIR/gamma/mnt/new"
dp_refused "storage machine can invite" dp_on gamma vstackfs invite delta
refute grep -r "PRIVATE KEY" "$CASE_DIR"/*/units

# ---- a client that was off until its certificate had expired is told how to renew it ----
G=$CASE_DIR/gamma
dp_power_off gamma
viewer=$(basename "$G"/etc/tls/viewer-*)
vs cluster member "$B/etc/tls" "${viewer/-//}" --valid 1s >/dev/null
mv "$B/etc/tls/$viewer"/own.* "$G/etc/tls/$viewer"
await "$PATIENCE_S" refute openssl x509 -checkend 0 -in "$G/etc/tls/$viewer/own.crt"
dp_power_on gamma
advice="vstackfs invite ${viewer/-//} | vstackfs join -"
dp_refused "$advice" dp_on gamma vstackfs status --cluster "$G/etc/cluster.json"
dp_refused "expired on" dp_on gamma vstackfs machine list
await "$PATIENCE_S" grep -qF "$advice" "$G/units/vstackfs.log"
dp_on alpha vstackfs invite "${viewer/-//}" | dp_on gamma vstackfs join - | finds "as a client"
same "$WORK/video" "$G/mnt/video"

# ---- a machine that was off until its certificates had expired ----
dp_power_off beta
for member in node/n3 client/beta; do
    rm -r "$B/etc/tls/${member/\//-}"
    vs cluster member "$B/etc/tls" $member --valid 1s >/dev/null
done
await "$PATIENCE_S" refute openssl x509 -checkend 0 -in "$B/etc/tls/client-beta/own.crt"
dp_power_on beta
dp_await_mount beta
await "$PATIENCE_S" openssl x509 -checkend 86400 -in "$B/etc/tls/node-n3/own.crt"
await "$PATIENCE_S" dp_on beta curl -fsS --cacert "$B/etc/tls/ca.crt" --cert "$B/etc/tls/client-beta/own.crt" \
    --key "$B/etc/tls/client-beta/own.key" --connect-to ::beta:7001 https://n3.node.vstack/health

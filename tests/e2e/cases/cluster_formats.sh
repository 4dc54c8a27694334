#!/usr/bin/env bash
# The cluster format rises only when every replica supports it, and never falls. VSTACK_MAX_FORMAT=1 makes a replica
# behave like the first release; long/rolling_upgrade.sh runs the real old programs.
. "$(dirname "$0")/../upgrade_lib.sh"

# publish NAME: the file moves from the inbox to the library.
publish() {
    cp "$WORK/file" "$MNT/inbox/$1"
    await "$PATIENCE_S" exists "$MNT/$1"
    same "$WORK/file" "$MNT/$1"
}

formats_are() {
    local id
    for id in "${@:2}"; do meta_health_is "$id" .format "$1" || return 1; done
}

for limit in 0 99 two; do
    refute env VSTACK_MAX_FORMAT=$limit "$VSTACK_META" --id 1 --data "$WORK/never" --listen 127.0.0.1:0
    tail -n 1 "$CASE_DIR/said" | finds 'VSTACK_MAX_FORMAT must be a cluster format from 1 to'
done

make_bytes "$WORK/file" 5000
VSTACK_MAX_FORMAT=1 cl_daemons --metas 3
version=$("$VSTACK_META" --version | cut -d ' ' -f 2)
equal "announcement" "$(meta_health 1 '"\(.version) \(.format) \(.max_format)"')" "$version 1 1"

# What has no equivalent in format 1 is refused by naming the version. Everything else works.
vs_refused 'run V-Stack 0\.1\.0\+2f141ed or later' --cluster "$DATA/cluster.json" --data "$WORK/encrypted" \
    --encrypt --key-file <(echo "a passphrase for this test") "$MNT"
cl_mount "$MNT"
publish on-old-replicas
vs_refused 'all replicas must be up and run V-Stack' trash config days=7 --mount "$MNT"
echo rewritten >"$MNT/on-old-replicas"
exec 7>"$MNT/shared"
echo kept >&7
refute setfacl -m "u:$NOBODY:-" "$MNT/shared"
tail -n 1 "$CASE_DIR/said" | finds 'Operation not supported'
exec 7>&-
cp -p "$MNT/shared" "$MNT/copy" # It sets the mode as an ACL.
equal "a file whose ACL was refused" "$(cat "$MNT/copy")" kept

# status shows the version of the mount, of 3 replicas and of 5 nodes.
shows_versions() { # COUNT ARGUMENT...
    [ "$(vs status "${@:2}" | grep -cF "  version $version")" = "$1" ]
}
await "$PATIENCE_S" shows_versions 9 --mount "$MNT"
await "$PATIENCE_S" shows_versions 8 --cluster "$DATA/cluster.json"

# Two new replicas wait for the third, whether it is old or down.
restart_meta 1
restart_meta 2
newest=$(meta_health 1 .max_format)
at_least "newest format" "$newest" 2
for id in 1 2; do
    await "$PATIENCE_S" grep -q 'replica 3: supports only cluster format 1 .* upgraded to V-Stack' "$DATA/log/meta-$id.log"
done
publish on-mixed-replicas
all_replicas_apply
formats_are 1 1 2 3 || fail "the format rose beside an old replica"
cl_kill9_metas 3
publish without-the-old-replica
sleep 1.1 # two polls, in which nothing may happen
formats_are 1 1 2 || fail "the format rose while a replica was down"

cl_daemons
await "$PATIENCE_S" formats_are "$newest" 1 2 3
publish on-new-replicas
await "$PATIENCE_S" vs trash config days=7 --mount "$MNT"
setfacl -m "u:$NOBODY:-" "$MNT/shared"
all_replicas_apply

# The journal records the format: a replica knows it after a restart, without asking and whatever its limit is.
cl_kill9_metas 1 2 3
VSTACK_MAX_FORMAT=1 cl_daemons
formats_are "$newest" 1 2 3 || fail "the format fell at a restart"
publish after-the-restart
getfacl -np "$MNT/shared" | finds "user:$NOBODY:---"

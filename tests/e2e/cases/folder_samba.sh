#!/usr/bin/env bash
# folder --time-machine adds a share whose size is the limit, and whose clients can change no setting. It has its own
# network and /etc.
if [ -z "${VS_OWN_NETWORK:-}" ] && [ "$(id -u)" -eq 0 ]; then
    VS_OWN_NETWORK=1 exec unshare --net --mount bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../folder_lib.sh"
need_root "smbd changes to the user who asks"
for tool in smbd smbclient; do command -v $tool >/dev/null || skip "$tool is missing (packages samba, smbclient)"; done

server=
at_exit() {
    local pid
    [ -n "$server" ] || return 0
    kill "$server"
    wait
    for pid in $(pgrep -s "$server"); do gone_within "$PATIENCE_S" "$pid"; done
}
smb() {
    (cd "$WORK" && timeout "$PATIENCE_S" smbclient //127.0.0.1/TimeMachine -U "${2:-daemon}%secret" -c "$1" >"$WORK/said" 2>&1)
}
listens() { (: </dev/tcp/127.0.0.1/445); }

ip link set lo up
chmod 755 "$CASE_DIR" "$WORK"
mkdir "$WORK"/{samba,etc}
mount -t tmpfs tmpfs "$WORK/etc"
mkdir "$WORK"/etc/{upper,work}
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$WORK/etc/upper,workdir=$WORK/etc/work" /etc
umount -l "$WORK/etc"
{ grep -v '^media:' /etc/group && echo media:x:64123:daemon; } >"$WORK/group"
cp "$WORK/group" /etc/group
mkdir -p /etc/vstack
{
    echo "[global]"
    for dir in private\ dir ncalrpc\ dir {lock,state,cache,pid}\ directory; do echo "$dir = $WORK/samba"; done
} >/etc/samba/smb.conf
for user in daemon bin; do printf 'secret\nsecret\n' | smbpasswd -s -a $user >"$WORK/said"; done

vs_mount
FOLDER="$MNT/Time Machine"
install -d -g media -m 2775 "$FOLDER" "$MNT/100%"
vs_refused 'needs a limit' folder "$FOLDER" trash=off --time-machine
vs_refused 'cannot share a path' folder "$MNT/100%" limit=1G --time-machine
settings_are "after refusals"
vs folder "$FOLDER" limit=8M >"$WORK/offer"
eval "$(sed -n 's/^To share it for Time Machine, run: vstackfs/vs/p' "$WORK/offer")"
vs folder "$FOLDER" --time-machine
equal "include lines" "$(grep -c include /etc/samba/smb.conf)" 1
testparm -s 2>/dev/null | finds 'fruit:time machine = yes'

smbd -F -l "$WORK/samba" </dev/null >"$WORK/smbd.log" 2>&1 &
server=$!
await "$PATIENCE_S" listens
make_bytes "$WORK/band" $((5 * MIB))
refute smb ls bin
smb 'put band 1; ls'
finds '8192 blocks of size 1024. 3072 blocks available' <"$WORK/said" || fail "$(cat "$WORK/said")"
refute smb 'put band 2'
finds DISK_FULL <"$WORK/said"
smb 'del 2; mkdir sub; setea sub note text'
equal "an ordinary attribute" "$(getfattr --absolute-names --only-values -n user.note "$FOLDER/sub")" text
vs folder "$FOLDER/sub" limit=1M scheme=replicate:3 >/dev/null
for attempt in 'vstack.limit 99999999' vstack.limit 'vstack.redundancy replicate:4' vstack.redundancy 'vstack.mirror no'; do
    smb "setea sub $attempt" || :
done
settings_are "after the attempts" "Time Machine 8388608 off" "Time Machine/sub 1048576"
equal "the scheme" "$(vattr "$FOLDER/sub" redundancy)" replicate:3

#!/usr/bin/env bash
# A machine that `setup` of 1.2.0 has made gets this build's package under a reader and a writer. Then its system disk is rolled
# back to 1.2.0, and its owner does what that version advises. No video is lost.
# limit: 1800
. "$(dirname "$0")/../nas_lib.sh"

# The page of the machine, as anna.
page() {
    nas curl -fsS --noproxy '*' --cacert /etc/vstack/page/fullchain.pem -b /case/cookie -c /case/cookie "https://nas:8080$1" "${@:2}"
}

# store NAME
store() {
    make_bytes "$WORK/videos/$1" $((CHUNK + 1000))
    nas_smb videos "put /case/videos/$1 $1"
}

has_all_videos() { nas diff -r -x inbox /case/videos /mnt/videos; }
mirror_has_all_videos() { nas diff -r -x '.vstack*' /case/videos /mnt/mirror; }
node_files() { nas sh -c 'find /mnt/disk[1-5] -type f -exec cksum {} +' | sort; }
status_has() { [ "$(nas_status "$1")" = "$2" ]; }
install_new_package() { nas dpkg --force-depends -i /case/new.deb </dev/null; }

power_off() {
    nas systemctl stop vstackfs
    dp_power_off nas
}

# nas_install installs vstack.deb.
mv "$WORK/vstack.deb" "$WORK/new.deb"
make_released_package 0dce9303 "$WORK/vstack.deb"
(umask 077 && echo "open sesame" >"$WORK/key")
for name in a b c d e f; do new_disk $name; done
nas_install nas
nas_setup --disk=/dev/disk/by-id/{a,b,c,d,e} --mirror /dev/disk/by-id/f --user anna --password-file /case/password --alert-url-file /case/url \
    --encrypt --key-file /case/key
nas_mount_disks_at_boot
mkdir "$WORK/videos"
store before
store deleted
nas systemctl start vstack-mirror@main
nas_smb videos 'del deleted'
mv "$WORK/videos/deleted" "$WORK"
power_off
cp -a "$CASE_DIR/nas" "$CASE_DIR/snapshot"
dp_power_on nas
dp_await_mount nas
nas systemctl start smbd
await "$PATIENCE_S" page /sign-in -d "{\"name\": \"anna\", \"password\": \"$PASSWORD\"}"

echo "== the upgrade"
mkfifo "$WORK"/resume-{reader,writer}
make_bytes "$WORK/videos/recording" $((3 * CHUNK))
nas sh -ec 'exec </mnt/videos/before; touch /case/reads; cat /case/resume-reader; cmp - /case/videos/before' &
reader=$!
nas python3 -c 'video = open("/case/videos/recording", "rb").read()
with open("/mnt/videos/recording", "wb", buffering=0) as recording:
    recording.write(video[:5_000_000])
    open("/case/writes", "w").close()
    open("/case/resume-writer").read()
    recording.write(video[5_000_000:])' &
writer=$!
await "$PATIENCE_S" test -e "$WORK/reads" -a -e "$WORK/writes"
install_new_package
version=$(nas vstackfs --version | cut -d ' ' -f 2)
equal "version of the mount" "$(nas_status .version)" "$version"
echo >"$WORK/resume-reader"
echo >"$WORK/resume-writer"
wait "$reader" || fail "the reader has failed"
wait "$writer" || fail "the writer has failed"
has_all_videos
await "$PATIENCE_S" status_has '"\(.state) \(.tolerates.disks) \(.trash.days)"' 'ok 2 365'

echo "== the share, the page, the trash and the mirror continue"
store after
await "$PATIENCE_S" page /file?path=after -o /case/played
same "$WORK/played" "$WORK/videos/after"
nas vstackfs trash restore /mnt/videos/deleted
mv "$WORK/deleted" "$WORK/videos"
nas systemctl start vstack-mirror@main
mirror_has_all_videos
nas_setup
equal "what differs from the setup" "$(reported nas vstackfs doctor --json | jq -r '.findings[] | select(.check == "setup") | .what')" ''
store deleted-later
nas_smb videos 'del deleted-later'
mv "$WORK/videos/deleted-later" "$WORK"
await "$PATIENCE_S" status_has .metadata_copy_lag_ms 0

echo "== the rollback"
power_off
rm -r "$CASE_DIR/nas"
mv "$CASE_DIR/snapshot" "$CASE_DIR/nas"
dp_power_on nas
await "$PATIENCE_S" nas mountpoint /mnt/disk5
nas_plug_disks
before=$(node_files)
# Each of these may refuse.
try() { nas timeout "$PATIENCE_S" "$@" </dev/null || echo "exit code $?: $*"; }
try systemctl start vstackfs
try vstackfs status
try systemctl start vstack-mirror@main
for option in --force --keep; do
    nas systemctl stop vstackfs
    try vstackfs recover --yes $option --key-file /case/key 2>&1 | finds 'newer version'
done
try systemctl start vstackfs
try vstackfs gc --yes
equal "the files of the nodes" "$(node_files)" "$before"
mirror_has_all_videos

echo "== the new version brings everything back"
install_new_package
nas systemctl stop vstackfs
nas vstackfs recover --yes --key-file /case/key
nas systemctl start vstackfs
has_all_videos
nas vstackfs trash restore /mnt/videos/deleted-later
nas cmp /case/deleted-later /mnt/videos/deleted-later
nas vstackfs fsck --verify

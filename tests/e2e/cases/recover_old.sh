#!/usr/bin/env bash
# vstackfs recover with metadata that is old or damaged, with --keep, after an interruption, and with the nodes in DATA or
# in a bucket.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/s3_lib.sh"

put_old_metadata_back() {
    rm -r "$DATA/meta"
    cp -a old "$DATA/meta"
}

# The units do not retry after this exit status.
mount_is_refused() {
    local code=0
    NOTIFY_SOCKET=$WORK/systemd timeout "$PATIENCE_S" "$VSTACKFS" -f --data "$DATA" "$MNT" &>refusal || code=$?
    equal "the exit status" $code 78
    finds 'vstackfs recover' <refusal
    finds -x RestartPreventExitStatus=78 <"$ROOT/packaging/vstackfs.service"
}

command -v strace >/dev/null || skip "strace is missing"
vs_mount
cp holiday.mkv "$MNT/first.mkv"
settle_and_unmount
cp -a "$DATA/meta" old
vs_mount
make_bytes second $((CHUNK + 1))
cp second "$MNT/"
settle_and_unmount

echo "== --keep continues with the old metadata, and loses nothing"
put_old_metadata_back
mount_is_refused
recover_refused 'add --yes'
recover --yes --keep
reports '[.metadata, .action] | tostring' '["old","keep"]'
recover --yes --keep
reports .action none
mount_as_advised
absent "$MNT/second"
echo text >"$MNT/third"
settle_and_unmount
recover_merges
vs_mount
same second "$MNT/second"
exists "$MNT/third"
settle_and_unmount

echo "== old metadata is replaced, also after an interrupted run and an unfinished first start"
put_old_metadata_back
cp -a old "$DATA/meta.new"
mkdir "$DATA/meta.new.part"
cp -a old/{acceptor,namespace} "$DATA/meta.new.part/"
touch "$DATA/setup"
recover --yes --progress
reports '[.metadata, .action, .changed, (.set_aside | length)] | tostring' '["old","salvage",true,3]'
diff -r old "$(jq -r '.set_aside[-1]' "$REPORT")"
finds 'scanning the nodes' <"$CASE_DIR/vstackfs.err"
mount_as_advised
same second "$MNT/second"
settle_and_unmount

echo "== damaged metadata, in a data directory that has moved"
mv "$DATA" /srv/moved
DATA=/srv/moved
for file in "$DATA"/meta/*/MANIFEST*; do head -c 100 /dev/urandom >"$file"; done
mount_is_refused
recover --yes
reports '[.metadata, .data] | tostring' '["damaged","/srv/moved"]'

echo "== killed when the new metadata is about to be renamed"
put_old_metadata_back
calls=rename,renameat,renameat2
ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 refute strace -o /dev/null -P "$DATA/meta.new" -e trace=$calls \
    -e inject=$calls:signal=KILL "$VSTACKFS" recover --yes >killed
mount_is_refused
recover --yes
mount_as_advised
same second "$MNT/second"
vs_umount
rm -r "$DATA"

echo "== a bucket"
DATA=/var/lib/vstack
s3_start
bucket=(--disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS")
vs_mount "${bucket[@]}"
settle_and_unmount
rm -r old
cp -a "$DATA/meta" old
recover --yes
reports .metadata current
vs_mount
cp second "$MNT/"
settle_and_unmount
put_old_metadata_back
recover --dry-run
reports .metadata old
rm -r "$DATA"
recover --yes "${bucket[@]}"
mount_as_advised
same second "$MNT/second"
vs_umount

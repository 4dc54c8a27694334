#!/usr/bin/env bash
# An encrypted mirror that has lost its own records, its lists of chunks, or all its data, becomes whole again, and then restores without --force.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the run mounts in a namespace of its own"
[ -z "${S3_ENDPOINT:-}" ] || skip "it deletes files of tests/support/s3_server.py"

s3_start
home=$CASE_DIR/home bucket=s3://films/$PREFIX disk=$WORK/disk key=(--key-file "$WORK/key")
access=(--endpoint "$ENDPOINT" --credentials "$KEYS" "${key[@]}")
(umask 077 && echo 'a passphrase' >"$WORK/key")
make_bytes "$WORK/film" "$MIB"

fill_home() {
    new_library "$home"
    mkdir "$home/Family"
    cp "$WORK/film" "$home/Family"
    echo note >"$home/Family/note"
}

restores() { # DEST OPTION...
    new_library "$home"
    mirror 0 .restore.copied 2 --restore "$1" "$home" "${@:2}"
    same "$WORK/film" "$home/Family/film"
    equal "the note" "$(cat "$home/Family/note")" note
}

lose_list_of_paths() {
    local inside=$CASE_DIR/inside data objects
    data=$(echo "$home".data/mirrors/*/data)
    mkdir -p "$inside"
    MNT=$inside DATA=$data vs_mount -o ro,backup "${key[@]}"
    curl -sf "$ENDPOINT/-/reads" >/dev/null
    finds -a Family/film "$inside/.vstackfs-mirror/paths"
    mapfile -t objects < <(curl -sf "$ENDPOINT/-/reads" | cut -d ' ' -f 1 | sort -u)
    MNT=$inside DATA=$data vs_umount
    equal "objects of the list" ${#objects[@]} 1
    rm "$CASE_DIR/s3/films/${objects[0]##*/}"
}

heals_when_emptied() { # DEST OPTION...
    vs_refused 'no other machine can restore it.*--adopt' mirror "$home" "$1"
    mirror 3 '[.complete, .copied]' '[true,2]' --adopt "$home" "$1"
    mirror 0 '[.copied, .damaged, .foreign]' '[0,[],[]]' "$home" "$1"
    equal "warnings" "$(cat "$WORK/warnings")" ''
    restores "$@"
}

echo "== the list of paths is written again, and a copy that it no longer explains stays"
fill_home
echo old >"$home/old"
mirror 0 .copied 3 "$home" "$bucket" "${access[@]}"
lose_list_of_paths
rm "$home/old"
mirror 3 '[.complete, .copied, .removed, .damaged[].path, .foreign[].path]' \
    "[true,0,0,\"$bucket/.vstackfs-mirror/paths\",\"$bucket/old\"]" "$home" "$bucket"
mirror 0 '[.copied, .damaged]' '[0,[]]' "$home" "$bucket"
new_library "$home"
mirror 0 .restore.copied 3 --restore "$bucket" "$home" "${access[@]}"

echo "== lists of chunks, which only a restore would miss"
bucket+=-lists
fill_home
mirror 0 .copied 2 "$home" "$bucket" "${access[@]}"
find "$CASE_DIR/s3/films" -type f -regextype posix-extended -regex '.*chunk(%2F|/).{28}02.*' -print -delete | finds .
mirror 3 '[.complete, .copied, (.damaged | length)]' '[true,2,3]' "$home" "$bucket"
mirror 0 '[.copied, .damaged]' '[0,[]]' "$home" "$bucket"
restores "$bucket" "${access[@]}"

echo "== a bucket that has lost all its data"
bucket+=-emptied
fill_home
mirror 0 .copied 2 "$home" "$bucket" "${access[@]}"
find "$CASE_DIR/s3/films" -type f -name '*chunk*' -delete
heals_when_emptied "$bucket" "${access[@]}"

echo "== and a disk"
fill_home
mkdir "$disk"
mirror 0 .copied 2 --encrypt "$home" "$disk" "${key[@]}"
find "$disk/.vstackfs-mirror/node" -type f -name 'sb-*.dat' -print -delete | finds .
heals_when_emptied "$disk" "${key[@]}"

echo "== advice for a bucket names the bucket"
bucket+=-full
mirror 0 .copied 2 "$home" "$bucket" "${access[@]}"
make_bytes "$home/Family/second" $((2 * MIB))
s3_faults "{\"quota\": $MIB}"
mirror 1 .complete false "$home" "$bucket"
finds "$bucket is full, .* Raise the bucket's quota" "$WORK/warnings"
s3_faults '{"forbid_list": true}'
vs_refused "$bucket: cannot write to it" mirror "$home" "$bucket"
s3_faults '{}'

echo "== a prefix that has lost its identity too is left for another"
rm "$CASE_DIR"/s3/films/*
mirror 1 .complete false "$home" "$bucket"
finds "$bucket: the backup was deleted there.* another prefix" "$WORK/warnings"
refute grep -e --adopt -e 'node replace' "$WORK/warnings"
vs_refused 'another prefix' mirror --adopt "$home" "$bucket"
mirror 0 .copied 3 "$home" "$bucket-again" "${access[@]}"
vs mirror --forget "$home" "$bucket"
equal "the state" "$(MNT=$home vs_status .state)" ok
MNT=$home DATA=$home.data vs_umount

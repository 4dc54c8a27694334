# shellcheck shell=bash
# The loss of everything but the bucket and the recovery sheet, on the object store at $S3_ENDPOINT. Source it after lib.sh and
# s3_lib.sh, and call lose_machines.
. "$ROOT/tests/e2e/trash_lib.sh"
. "$ROOT/tests/e2e/mirror_lib.sh"
need_root "the run mounts in a namespace of its own"

home=$CASE_DIR/home bucket=s3://films/$PREFIX
FILES=20 # new in each round

sums() {
    (cd "$home" && find Family -type f -exec sha256sum {} + | sort)
}

# change_library ROUND: a renamed folder, and new, replaced and deleted files.
change_library() {
    local n folder=$home/Family/Confidential-$1
    mkdir -p "$folder"
    for n in $(seq $FILES); do echo "a private subtitle $1 $n" >"$folder/honeymoon-$n"; done
    head -c $((CHUNK + 1)) /dev/urandom >"$folder/large"
    ln "$folder/large" "$folder/link"
    [ "$1" -gt 0 ] || return 0
    mv "$home/Family/Confidential-$(($1 - 1))" "$home/Family/Past-$1"
    for n in $(seq $FILES); do echo "a private replacement $1 $n" >"$home/Family/Kept/honeymoon-$n"; done
    rm "$home/Family/Kept/deleted-$1"
    echo "new $1" >"$home/Family/Kept/new-$1"
}

# kill_run_at PATH: kills a run and its mount as soon as the backup has this path, or when the run has ended.
kill_run_at() {
    local run mounts
    "$VSTACKFS" mirror "$home/Family" "$bucket" >/dev/null 2>&1 </dev/null &
    run=$!
    until [ -e "/proc/$run/root/run/vstack-mirror/$1" ] || ! kill -0 $run 2>/dev/null; do sleep 0.01; done
    mapfile -t mounts < <(for pid in $(pgrep -P $run); do echo "$pid" && pgrep -P "$pid"; done)
    kill -KILL $run "${mounts[@]}" 2>/dev/null || :
    wait $run 2>/dev/null || :
    await "$PATIENCE_S" flock -n "$(echo "$home".data/mirrors/*/data/lock)" true
}

restore_on_new_machine() {
    local command
    new_library "$home"
    read -ra command < <(sed -n "s|^  vstackfs \(.*\) /mnt/videos \(.*\) CREDENTIALS \(.*\) KEY|\1 $home \2 $KEYS \3 $WORK/key|p" "$WORK/sheet")
    vs "${command[@]}"
    sums >"$WORK/restored"
}

# What the last complete run had, and the library still has, is there; so is one version of each replaced file. Nothing is torn.
has_restored_the_interrupted_run() {
    local n
    equal "unchanged files that are missing" "$(comm -12 "$WORK/before" "$WORK/after" | comm -23 - "$WORK/restored")" ''
    equal "content that is missing" \
        "$(comm -12 <(cut -c -64 "$WORK/before") <(cut -c -64 "$WORK/after") | uniq | comm -23 - <(cut -c -64 "$WORK/restored"))" ''
    equal "content that the library never had" \
        "$(cut -c -64 "$WORK/restored" | uniq | comm -23 - <(cut -c -64 "$WORK"/{before,after} | sort))" ''
    for n in $(seq $FILES); do
        grep -h "Kept/honeymoon-$n\$" "$WORK"/{before,after} | finds -xFf - "$WORK/restored"
    done
}

lose_machines() {
    local round=0 point
    s3_start
    (umask 077 && echo 'a long passphrase' >"$WORK/key")
    new_library "$home"
    change_library 0
    cp -a "$home/Family/Confidential-0" "$home/Family/Kept"
    cp "$(make_video mkv small)" "$home/Family/wedding.mkv"
    for point in 1 2 3; do echo "deleted $point" >"$home/Family/Kept/deleted-$point"; done
    "$VSTACKFS" mirror "$home/Family" "$bucket" --endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key" 2>"$WORK/sheet"

    # After the rename, among the new files, and when the replacements are staged.
    for point in Family/Past-1 Family/Confidential-2/honeymoon-5 Family/Kept/new-3; do
        echo "== the machine is lost after a run"
        sums >"$WORK/before"
        restore_on_new_machine
        diff "$WORK/before" "$WORK/restored"
        mirror 0 '[.copied, .removed]' '[0,0]' "$home/Family" "$bucket"
        equal "warnings" "$(cat "$WORK/warnings")" ''

        echo "== and when a run has reached $point"
        round=$((round + 1))
        change_library $round
        sums >"$WORK/after"
        kill_run_at $point
        restore_on_new_machine
        has_restored_the_interrupted_run
        mkdir -p "$home/Family/Confidential-$round" # for the next round to rename
        mirror 0 .complete true "$home/Family" "$bucket"
        equal "warnings" "$(cat "$WORK/warnings")" ''
    done
    mirror 0 .damaged '[]' --verify "$home/Family" "$bucket"
    has_nothing_plain "$PREFIX" private honeymoon Confidential Family wedding matroska
    MNT=$home DATA=$home.data vs_umount
}

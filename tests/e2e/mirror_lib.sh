# shellcheck shell=bash
# Helpers of the cases on mirrors. Source it after lib.sh and trash_lib.sh.

# mirror STATUS FILTER EXPECTED ARGUMENT...: runs `vstackfs mirror --json`, and checks its report.
mirror() {
    local status=0
    "$VSTACKFS" mirror --json "${@:4}" >"$WORK/report" 2>"$WORK/warnings" </dev/null || status=$?
    equal "exit status, with $(cat "$WORK/warnings") $(jq -c . "$WORK/report")" "$status" "$1"
    equal "$2" "$(jq -c "$2" "$WORK/report")" "$3"
}

# mirror_after DAYS STATUS FILTER EXPECTED ARGUMENT...: the same, with the clock so far ahead. A library from
# mount_with_clock has run for that time.
mirror_after() {
    set_clock $(($1 * 24)) $(($1 * 24))
    with_clock mirror "${@:2}"
}

# files_in DIR: "path=content" of its small files, sorted, on one line.
files_in() {
    (cd "$1" && find . \( -path ./inbox -o -path './.vstack*' \) -prune -o -type f -size -2 -printf '%P=' -exec cat {} \; |
        LC_ALL=C sort | paste -s -d ' ')
}

# state_of DIR: everything that a command could change in it.
state_of() {
    (cd "$1" && find . -printf '%p %y %m %U %s %T@ %C@\n' | sort && getfattr -R -h -d .)
}

# new_library DIR [OPTION...]: mounts an empty library there, in place of the one that is there.
new_library() {
    ! mountpoint -q "$1" || MNT=$1 DATA=$1.data vs_umount
    rm -rf "$1.data"
    mkdir -p "$1"
    MNT=$1 DATA=$1.data vs_mount "${@:2}"
}

# block_runs DEST: runs to this mirror of a whole library fail as a whole, so they only add. unblock_runs ends that.
block_runs() {
    rmdir "$1/.vstackfs-mirror/inbox"
    touch "$1/.vstackfs-mirror/inbox"
}
unblock_runs() {
    rm "$1/.vstackfs-mirror/inbox"
}

# has_nothing_plain PREFIX TEXT...: no name or content of an object in the bucket of s3_lib.sh has one of the texts.
has_nothing_plain() {
    local get=(curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u testkey:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD') keys
    "${get[@]}" "$ENDPOINT/films?list-type=2&prefix=$1" >"$WORK/objects"
    finds '<IsTruncated>false' "$WORK/objects"
    mapfile -t keys < <(grep -o '<Key>[^<]*' "$WORK/objects" | cut -c 6-)
    at_least "objects" ${#keys[@]} 3
    "${get[@]}" "${keys[@]/#/$ENDPOINT/films/}" >>"$WORK/objects"
    refute grep -a -o -F -f <(printf '%s\n' "${@:2}") "$WORK/objects"
}

# shellcheck shell=bash
# Helpers of the cases on the trash. Source it after lib.sh; new libraries then get the default trash.
unset VSTACK_TRASH_DAYS

trash() {
    vs trash "$@" --mount "$MNT"
}

# The present moment, for `undo --since`.
now() {
    echo "@$EPOCHREALTIME"
}

# trashed [PATH]: the files in the trash, sorted, on one line: "deleted:a/b overwritten:c".
trashed() {
    trash ls --json "$@" | jq -r '[.entries[] | select(.type == "file") | "\(.change):\(.path)"] | sort | join(" ")'
}

trash_is() { # FILTER VALUE
    [ "$(trash ls --json | jq -c "$1")" = "$2" ]
}

# set_clock HOURS [RUNNING_HOURS]: the clock of mount_with_clock is so far ahead from now on; if negative, behind.
# The machine has run for RUNNING_HOURS of them.
set_clock() {
    local s bit
    [ -e "$WORK/clock.so" ] || gcc -std=gnu23 -shared -fPIC -o "$WORK/clock.so" "$ROOT/tests/system/shifted_clock.c"
    for s in $(($1 * 3600)) 0 $((${2:-0} * 3600)); do
        for bit in {0..56..8}; do printf %b "$(printf '\\x%02x' $((s >> bit & 255)))"; done
    done >"$WORK/shift"
    dd if="$WORK/shift" of="$WORK/clock" conv=notrunc status=none
}

# run_days COUNT: the library runs for so long. `hours` and `running` are the arguments of set_clock so far.
hours=0 running=0
run_days() {
    for _ in $(seq "$1"); do
        set_clock $((hours += 24)) $((running += 24))
        trash config >/dev/null # It wakes the expiry.
    done
}

# run_hours COUNT: the same, and the keeper finishes what is due then. After two hours, all changes are examined.
run_hours() {
    set_clock $((hours += $1)) $((running += $1))
    trash config >/dev/null
    run_workers
}

run_until() { # COMMAND...
    local deadline=$((SECONDS + PATIENCE_S))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || fail "the library has run in vain for: $*"
        run_days 1
    done
}

with_clock() { # COMMAND...
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$WORK/clock.so SHIFTED_CLOCK_FILE=$WORK/clock "$@"
}

# shellcheck disable=SC2120  # The options are those of vs_mount.
mount_with_clock() {
    with_clock vs_mount "$@"
}

# snapshot_name HOURS: of the last full hour before the time that is so far ahead.
snapshot_name() {
    date -d "$1 hours" +@GMT-%Y.%m.%d-%H.00.00
}

# await_stored BYTES: the chunks have shrunk to this, apart from the metadata snapshot and its log,
# which these cases grow to about 95,000 bytes.
await_stored() {
    await "$PATIENCE_S" status_is ".space.bytes < $1 + 150000" true
}

# Wait until every stored video has its description, which a hold needs of the old one.
described() {
    control_command wait-media
}

# tree_of DIR: like fingerprint, with the extended attributes and link counts, without the times of directories.
tree_of() {
    fingerprint "$1" | sed -E 's/^([^\t]*\td\t.*)\t[0-9.]+$/\1/'
    (cd "$1" && find . -path ./inbox -prune -o -type f -printf '%p %n\n' | sort)
    (cd "$1" && find . -path ./inbox -prune -o -print0 | sort -z | xargs -0 getfattr -h -d -m '^user\.[^v]' --)
}

same_tree() { # WHAT DIR SAVED_TREE
    tree_of "$2" | diff "$3" - >&2 || fail "$1: the tree differs"
}

# fill_library DIR: every kind of file.
fill_library() {
    mkdir -p "$1/show/season 1" "$1/show/empty"
    make_bytes "$1/show/big" $((CHUNK + 100000))
    make_bytes "$1/show/season 1/one" 100000
    make_bytes "$1/show/season 1/two" 100001
    echo notes >"$1/show/notes"
    echo a >"$1/show/a"
    echo b >"$1/show/b"
    echo "not UTF-8" >"$1/show/"$'\xff\n'
    : >"$1/show/nothing"
    sync "$1/show/nothing" # An empty file is committed only after its close has returned.
    ln "$1/show/notes" "$1/show/season 1/notes"
    ln -s big "$1/show/link"
    setfattr -n user.rating -v 5 "$1/show/season 1/one" "$1/show/season 1"
    chmod 640 "$1/show/season 1/two"
    chmod 750 "$1/show/season 1"
    [ "$(id -u)" -ne 0 ] || chown 1000:1001 "$1/show/season 1/two" "$1/show/empty"
    touch -d '2001-02-03 04:05:06.789' "$1/show/season 1/one" "$1/show/season 1" "$1/show"
}

# wreck_library DIR: every kind of change to what fill_library has made.
wreck_library() {
    make_bytes "$WORK/other" 90000
    printf patch | dd of="$1/show/big" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
    truncate -s 70000 "$1/show/big"
    cp -p "$WORK/other" "$1/show/season 1/one"
    setfattr -n user.rating -v 1 "$1/show/season 1/one"
    setfattr -n user.new -v 1 "$1/show/big"
    cp "$WORK/other" "$1/show/new.tmp"
    mv "$1/show/new.tmp" "$1/show/season 1/two"
    mv "$1/show/a" "$1/show/c"
    mv "$1/show/b" "$1/show/a"
    mv "$1/show/c" "$1/show/b"
    echo more >>"$1/show/notes"
    chmod 600 "$1/show/notes"
    rm "$1/show/link" "$1/show/season 1/notes"
    rmdir "$1/show/empty"
    mv "$1/show/season 1" "$1/show/empty"
    mkdir -p "$1/show/season 1/extras"
    echo new >"$1/show/season 1/extras/new"
    mv "$1/show" "$1/renamed"
}

# ransom DIR: overwrite each file with noise, and rename it.
ransom() {
    python3 - "$1" <<'END'
import os, sys
for folder, _, names in os.walk(sys.argv[1]):
    for name in names:
        path = os.path.join(folder, name)
        with open(path, "r+b") as file:
            file.write(os.urandom(os.path.getsize(path)))
        os.rename(path, path + ".locked")
END
}

# ransom_and_undo COUNT: so many different videos are overwritten and renamed; one command restores them.
ransom_and_undo() {
    local since
    python3 - "$(make_video mkv small)" "$MNT/videos" "$1" <<'END'
import os, sys
video = open(sys.argv[1], "rb").read()
for n in range(int(sys.argv[3])):
    os.makedirs(f"{sys.argv[2]}/{n // 10}", exist_ok=True)
    with open(f"{sys.argv[2]}/{n // 10}/{n}.mkv", "wb") as file:
        file.write(video[:-2000] + n.to_bytes(4, "big") + video[-1996:])
END
    await $((PATIENCE_S + $1)) described
    tree_of "$MNT/videos" >"$WORK/videos"
    since=$(now)
    ransom "$MNT/videos"
    await $((PATIENCE_S + $1)) status_is .trash.held_files "$1"
    "$VSTACKFS" undo --since "$since" "$MNT/videos" >"$WORK/undone"
    same_tree "after the ransomware" "$MNT/videos" "$WORK/videos"
}

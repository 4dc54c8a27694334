#!/usr/bin/env bash
# A library that an earlier release has written, embedded or as a cluster, opens whole in this build and survives the loss
# of two disks. Every command, option, JSON field, attribute, metric and replica or node report of 1.2.0 is still there.
#   RELEASES="1df5161" SHAPES=embedded bash tests/e2e/long/upgrade_library.sh
# limit: 3600
. "$(dirname "$0")/../releases_lib.sh"
need_root "the library has files of other owners"

PROMISED=0dce9303 # 1.2.0, whose interface keeps working
RELEASES=${RELEASES:-2f141ed 1df5161 d29d0aa7 a7aa1efd $PROMISED}
SHAPES=${SHAPES:-embedded cluster}

# The functions below use the programs of $VSTACKFS.
start_embedded() { vs_mount; }
stop_embedded() { vs_umount; }
start_cluster() { cl_daemons --metas 3 && cl_mount "$MNT"; }
stop_cluster() { vs umount "$MNT" && cl_down; }

fill() {
    mkdir -p "$MNT/Series/Season 1" "$MNT/empty"
    cp -p "$(make_video mkv small)" "$MNT/inbox/video.mkv"
    cp -p "$(make_video mp4 small)" "$MNT/Series/Season 1/first.mp4"
    make_bytes "$WORK/long" $((5 * CHUNK + 1))
    cp "$WORK/long" "$MNT/long"
    printf patched | dd of="$MNT/long" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
    truncate -s 100M "$MNT/hole"
    echo "Grüße" >"$MNT/ü and \\.txt"
    ln -s long "$MNT/link"
    ln "$MNT/long" "$MNT/second name"
    setfattr -n user.mine -v kept "$MNT/Series"
    chown 1000:1000 "$MNT/Series/Season 1/first.mp4"
    published "$MNT/video.mkv"
    await "$PATIENCE_S" getfattr -n user.vstack.duration "$MNT/video.mkv"
}

list_tree() {
    (cd "$MNT" && find . -mindepth 1 \( -name inbox -o -name '.vstack*' \) -prune -o \
        -printf '%p %y %m %U %G %n %T@ %l\n' -type f -exec sha256sum {} + && getfattr -n user.mine Series) | sort
}

# options_in OWNER: prints the long options and mount options of the help text on standard input, without -- and -o.
options_in() {
    { grep -oE -- '(^|[ [|])--[a-z][a-z-]*|-o [a-z][a-z_-]*=' || :; } | sed -E "s/^[ [|]?(--|-o )/$1 option /; s/=$//"
}

# help_of COMMAND: with that of its subcommands. Fails if there is no such command.
help_of() {
    local word
    "$VSTACKFS" "$1" --help >"$WORK/help" 2>/dev/null && grep -qE "vstackfs $1( |\$)" "$WORK/help" || return 1
    cat "$WORK/help"
    sed -nE 's/^  ([a-z][a-z-]*) .*/\1/p' "$WORK/help" | while read -r word; do
        "$VSTACKFS" help "$1" "$word" 2>/dev/null || :
    done
}

list_commands() {
    local word text
    for word in vstackfs vstack-meta vstack-node; do "${VSTACKFS%/*}/$word" --help | options_in $word; done
    for word in $(vs help | grep -oE '\b[a-z][a-z-]+' | sort -u); do
        text=$(help_of "$word") || continue
        echo "command $word"
        options_in "command $word" <<<"$text"
    done
}

fields_of() { # NAME COMMAND...
    { "${@:2}" || :; } | "$ROOT/tests/e2e/has.py" | tr ' ' '\n' | sed "s|^|$1 |"
}

list_reports() {
    local command url
    for command in status nodes df gc prices 'inbox ls' 'redundancy config' 'top --once'; do
        # shellcheck disable=SC2086  # a list of words
        fields_of "$command" vs $command --json --mount "$MNT"
    done
    for command in info safe fsck 'redundancy get'; do
        # shellcheck disable=SC2086  # the same
        fields_of "$command" vs $command --json "$MNT/video.mkv"
    done
    fields_of metrics cat "$MNT/.vstack/metrics"
    for command in info state chunks duration bitrate sha256 placement redundancy stored_as stored_bytes safe; do
        ! getfattr -n "user.vstack.$command" "$MNT/video.mkv" &>/dev/null || echo "attribute $command"
    done
    [ -e "$DATA/cluster.json" ] || return 0
    for url in $(jq -r '(.metas[] | "replica=" + .url), (.nodes[] | "node=" + .url)' "$DATA/cluster.json"); do
        for command in health metrics; do
            fields_of "${url%%=*} /$command" curl -sSf --noproxy '*' -m "$PATIENCE_S" "${url#*=}/$command"
        done
    done
}

# The progress of a scrub is reported only while one runs, which the old release may have done by chance.
lasting_names() {
    grep -vE ':null$|scrub[._](percent|left_s|paused):' "$WORK/interface"
}

# Some fields appear only after a read, a count or a scrub, so this is awaited.
has_old_interface() {
    { cat "$WORK/commands"; list_reports; } | sort -u | comm -23 <(lasting_names) - >"$WORK/missing"
    [ ! -s "$WORK/missing" ]
}

for release in $RELEASES; do
    use_release "$release"
    for shape in $SHAPES; do
        VSTACKFS=$OLD/vstackfs
        "start_$shape"
        fill
        list_tree >"$WORK/tree"
        await "$PATIENCE_S" status_is .state ok
        if [ "$release" = $PROMISED ]; then
            { list_commands; list_reports; } | sort -u >"$WORK/interface"
            at_least "names in the interface" "$(wc -l <"$WORK/interface")" 400
        fi
        "stop_$shape"

        VSTACKFS=$NEW/vstackfs
        "start_$shape"
        list_tree | diff "$WORK/tree" -
        await "$PATIENCE_S" status_is .state ok
        vs fsck --verify --mount "$MNT"
        cp "$WORK/long" "$MNT/inbox/new"
        published "$MNT/new"
        same "$WORK/long" "$MNT/new"
        rm "$MNT/new"
        if [ "$release" = $PROMISED ]; then
            list_commands >"$WORK/commands"
            (await "$PATIENCE_S" has_old_interface) || fail "missing since $release: $(cat "$WORK/missing")"
        fi
        "stop_$shape"

        rm -r "$DATA"/nodes/n{2,4}
        if [ "$shape" = cluster ]; then cl_daemons --degraded && cl_mount "$MNT"; else vs_mount; fi
        list_tree | diff "$WORK/tree" -
        "stop_$shape"
        rm -rf "$DATA" "$MNT.data"
        echo "$release, $shape: the library is whole"
    done
done

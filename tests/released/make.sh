#!/usr/bin/env bash
# Makes the stores of a released format, for tests/e2e/cases/released_stores.sh.
#
#   tests/released/make.sh PROGRAMS NAME [data | cluster | encrypted | bucket | trash | reclaimed | retries | holds | acls | grants | folders | locked | crc64 | fence | guard | effects | alarms | raised | lineage | runs | locks | damaged | renumbered | sealed | classes | log ...]
#
#   PROGRAMS: a folder with vstackfs, vstack-meta, vstack-node of that release; NAME: the folder below
#   tests/released/; then what to make: all, if nothing is said
#
# It writes data.tar.xz (a data directory), cluster.tar.xz (three metadata replicas, five nodes),
# encrypted.tar.xz (a data directory with few files, and ENCRYPTED_KEY) and bucket.tar.xz (a data directory, and the
# folder of the object store that has its films), and beside each the manifest of its
# tree: path, type, mode, owner, size, time, target of a link, then sha256 sums. All were killed with kill -9,
# the first two while uploads ran, and lost the disk of n4 then. trash.tar.xz is a data directory whose
# manifest is the tree before the changes in its trash. reclaimed.tar.xz is a data directory with ranges of
# reclaimed registers between its files. retries.tar.xz is a small cluster with retry records.
# holds.tar.xz is a data directory with a policy and held files; its manifest is the tree before.
# acls.tar.xz is a data directory with ACLs; its manifest is the output of getfacl.
# crc64.tar.xz is a data directory whose fragments have CRC-64 digests. fence.tar.xz is a data directory whose metadata was
# salvaged and raised; beside it are older metadata in the modes armed, rejected and salvaged, and a removed node.
# guard.tar.xz is a data directory with files that have left an archive; beside it is a mirror with a staged file.
# effects.tar.xz is a data directory whose log has effects, and whose registers were salvaged from the indexes.
# alarms.tar.xz is a data directory with a silent hold, an alarm and running time; beside it is a mirror with checksums and settings.
# raised.tar.xz is a data directory whose nodes have a raised version of store.id.
# lineage.tar.xz has only nodes, with two histories; the later one was salvaged from the other, and its clock was behind.
# runs.tar.xz is a data directory that was rolled back, and whose nodes have both histories; its manifest is the tree after the merge.
# locks.tar.xz is a small cluster that was killed while one mount had a lock, and another had lost one.
# damaged.tar.xz is a data directory with a seal, two scrubs and the alarm for an overwritten video, and a mirror that has met the alarm.
# grants.tar.xz is a data directory with grants, and in it a file of web users with a person.
# folders.tar.xz is a data directory whose folders have settings, and a mirror of three of them.
# locked.tar.xz is a disk with a mirror that is encrypted with ENCRYPTED_KEY.
# renumbered.tar.xz is a data directory whose ids were renumbered once, with the request and the plan of a second time.
# sealed.tar.xz is a data directory whose snapshot `now` has a temporary file; that and the top directory have changed since.
# classes.tar.xz is a data directory whose trash has each class, a mass change and an export; its manifest is the tree before the deletions.
# log.tar.xz is a small cluster that was killed with 4,400 records in its trash; its manifest is the tree at the time in log.since.
# Run it as root.
export BUILD=$1 CASE_DIR=${TMPDIR:-/var/tmp}/vstack-released
OUT=$(realpath "$(dirname "$0")")/$2
. "$(dirname "$0")/../e2e/cluster_lib.sh"
. "$(dirname "$0")/../e2e/s3_lib.sh"
. "$(dirname "$0")/../e2e/trash_lib.sh"
plain_http "a sample must hold no private key, and no certificate that expires"
no_trash "the samples contain freed space; make_trash turns the trash on"
need_root "the tree has files of other owners"
ENCRYPTED_KEY='correct horse battery' # released_stores.sh has it, too

# Bytes that are different at each place, and compress.
lines() { # FIRST COUNT: so many lines of 64 bytes
    seq -f %063.0f "$1" $(($1 + $2 - 1))
}

fill() {
    mkdir -p "$MNT/Series/Season 1" "$MNT/empty"
    cp -p "$(make_video mkv small)" "$MNT/inbox/film.mkv"
    cp -p "$(make_video mp4 small)" "$MNT/Series/Season 1/first.mp4"
    lines 1 150000 >"$MNT/Series/long.ts"
    lines 1 150000 >"$MNT/patched.ts"
    printf 'patched' | dd of="$MNT/patched.ts" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
    lines 1 100000 >"$MNT/rewritten.ts"
    lines 500000 70000 >"$MNT/rewritten.ts"
    lines 1 70000 >"$MNT/deleted.ts"
    rm "$MNT/deleted.ts"
    truncate -s 100M "$MNT/hole"
    printf 'end' | dd of="$MNT/hole" bs=1 seek=$((50 * MIB)) conv=notrunc status=none
    echo "a sentence" >"$MNT/Series/tvshow.nfo"
    : >"$MNT/nothing"
    echo "Grüße" >"$MNT/ü, ' and \\.txt"
    ln -s Series/long.ts "$MNT/link"
    ln "$MNT/patched.ts" "$MNT/second name.ts"
    setfattr -n user.mine -v kept "$MNT/Series/tvshow.nfo"
    setfattr -n user.mine -v "kept, too" "$MNT/Series"
    chown 1000:1000 "$MNT/Series/Season 1/first.mp4"
    chmod 640 "$MNT/patched.ts"
    await "$PATIENCE_S" exists "$MNT/film.mkv"
    touch -d '1999-12-31 23:59:59.123456789' "$MNT/Series/Season 1"
}

# What a kill cuts off, in the inbox and in the tree: copies that run, and files that a program has open and
# has flushed.
write_on() {
    local name
    exec 5>"$MNT/inbox/flushed in the inbox.ts" 6>"$MNT/flushed in the tree.ts"
    lines 1 100000 >&5
    lines 1 100000 >&6
    mkfifo "$WORK/to_inbox" "$WORK/to_tree"
    cat "$WORK/to_inbox" >"$MNT/inbox/copied into the inbox.ts" &
    cat "$WORK/to_tree" >"$MNT/copied into the tree.ts" &
    exec 7>"$WORK/to_inbox" 8>"$WORK/to_tree"
    lines 1 100000 >&7
    lines 1 100000 >&8
    for name in "inbox/copied into the inbox.ts" "copied into the tree.ts"; do
        await "$PATIENCE_S" size_is "$MNT/$name" 6400000
    done
}

size_is() {
    [ "$(stat -c %s "$1")" = "$2" ]
}

stores_have_all() {
    [ "$(vs_status .metadata_copy_lag_ms)" = 0 ]
}

pack() { # NAME
    exec 5>&- 6>&- 7>&- 8>&-
    wait
    rm -f "$WORK/to_inbox" "$WORK/to_tree"
    ! is_mounted || force_umount "$MNT"
    rm -rf "$DATA/nodes/n4"
    tar -C "$CASE_DIR" --sort=name --sparse -cf - "$1" | xz -9 >"$OUT/$1.tar.xz"
}

describe() { # NAME
    await "$PATIENCE_S" stores_have_all
    fingerprint "$MNT" sha256sum | sed 's/[[:space:]]*$//' >"$OUT/$1.manifest"
}

make_data() {
    vs_mount
    fill
    describe data
    write_on
    vs_kill9
    pack data
}

make_cluster() {
    cl_up
    fill
    describe cluster
    write_on
    cl_kill9_all
    pack cluster
}

# What is encrypted does not compress, so there is little of it.
make_encrypted() {
    umask 077
    echo "$ENCRYPTED_KEY" >"$WORK/key"
    umask 022
    vs_mount --encrypt --key-file "$WORK/key"
    mkdir "$MNT/Series"
    cp -p "$(make_video mkv small)" "$MNT/inbox/film.mkv"
    lines 1 2000 >"$MNT/Series/patched.ts"
    printf 'patched' | dd of="$MNT/Series/patched.ts" bs=1 seek=65533 conv=notrunc status=none
    echo "a sentence" >"$MNT/Series/tvshow.nfo"
    setfattr -n user.note -v "a stream" "$MNT/Series/tvshow.nfo"
    await "$PATIENCE_S" exists "$MNT/film.mkv"
    describe encrypted
    vs_kill9
    pack encrypted
}

has_probe_chunk() {
    [ "$(vs_info "$MNT/film.mp4" .probe_chunk_bytes)" -gt 0 ]
}

# The metadata has the address of the bucket, so released_stores.sh uses the same one.
make_bucket() {
    S3_PORT=19777 s3_start
    AWS_ACCESS_KEY_ID=testkey AWS_SECRET_ACCESS_KEY=testsecret vs_mount --disk s3://films/released --endpoint "$ENDPOINT"
    lines 1 150000 >"$MNT/long.ts"
    echo "a sentence" >"$MNT/tvshow.nfo"
    ffmpeg -nostdin -v error -f lavfi -i color=size=320x180:rate=25:duration=120 -c:v mpeg2video -minrate 1M -maxrate 1M -b:v 1M \
        -bufsize 1M "$WORK/film.mp4" # It is padded with zeros, so it is long and compresses.
    cp "$WORK/film.mp4" "$MNT/film.mp4"
    await "$PATIENCE_S" has_probe_chunk
    describe bucket
    vs_kill9
    s3_kill
    ! is_mounted || force_umount "$MNT"
    tar -C "$CASE_DIR" --sort=name --sparse -cf - bucket s3 | xz -9 >"$OUT/bucket.tar.xz"
}

make_trash() {
    VSTACK_TRASH_DAYS=3650 vs_mount
    mkdir "$MNT/Series"
    lines 1 80000 >"$MNT/Series/patched.ts"
    lines 1 2000 >"$MNT/Series/deleted.ts"
    echo "a sentence" >"$MNT/tvshow.nfo"
    setfattr -n user.mine -v kept "$MNT/tvshow.nfo"
    describe trash
    echo "@$EPOCHREALTIME" >"$OUT/trash.since"
    printf 'patched' | dd of="$MNT/Series/patched.ts" bs=1 seek=5 conv=notrunc status=none
    mv "$MNT/Series/patched.ts" "$MNT/moved.ts"
    rm -r "$MNT/Series"
    chmod 600 "$MNT/tvshow.nfo"
    setfattr -x user.mine "$MNT/tvshow.nfo"
    await "$PATIENCE_S" stores_have_all
    vs_kill9
    pack trash
}

make_holds() {
    local n
    VSTACK_TRASH_DAYS=3650 vs_mount
    mkdir "$MNT/Archive" "$MNT/Series"
    vs trash policy "$MNT/Archive" hold
    lines 1 2000 >"$MNT/Archive/wedding.ts"
    for n in $(seq 20); do echo "$n" >"$MNT/Series/$n.nfo"; done
    touch -d 2020-02-02 "$MNT"/Series/*
    describe holds
    rm -r "$MNT/Archive" "$MNT/Series"
    await "$PATIENCE_S" stores_have_all
    vs_kill9
    pack holds
}

make_acls() {
    vs_mount
    mkdir "$MNT/Series"
    setfacl -m u:1000:rx,g::-,d:g:1001:rw "$MNT/Series"
    mkdir "$MNT/Series/Season 1"
    lines 1 2000 >"$MNT/Series/long.ts"
    echo "a sentence" >"$MNT/Series/tvshow.nfo"
    chmod 640 "$MNT/Series/tvshow.nfo"
    (cd "$MNT" && getfacl -n Series Series/*) | sed '/^$/d' >"$OUT/acls.manifest"
    await "$PATIENCE_S" stores_have_all
    vs_kill9
    pack acls
}

make_grants() {
    . "$ROOT/tests/e2e/grant_lib.sh"
    vs_mount
    mkdir -p "$MNT"/{Clients/Acme,Stock}
    grant Clients/Acme write:games
    grant Stock read:games read:man
    vs_umount
    vs web-user add games --role upload --web-users "$DATA/web-users" <<<'correct horse'
    printf 'unix games games\nperson games\n' >>"$DATA/web-users"
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse -cf - grants | xz -9 >"$OUT/grants.tar.xz"
}

make_locked() {
    vs_mount
    mkdir "$MNT/Family" "$CASE_DIR/disk"
    echo wedding >"$MNT/Family/wedding"
    lines 1 2000 >"$MNT/Family/lines"
    (umask 077 && echo "$ENCRYPTED_KEY" >"$CASE_DIR/key")
    vs mirror --encrypt --key-file "$CASE_DIR/key" "$MNT" "$CASE_DIR/disk"
    vs_umount
    tar -C "$CASE_DIR" --sort=name --sparse -cf - disk | xz -9 >"$OUT/locked.tar.xz"
    rm -r "$CASE_DIR/disk"
}

make_folders() {
    vs_mount
    mkdir -p "$MNT"/{Cameras,Family/Proxies,Movies,Work} "$CASE_DIR/mirror"
    chmod 751 "$MNT"
    echo wedding >"$MNT/Family/wedding"
    echo proxy >"$MNT/Family/Proxies/wedding"
    echo movie >"$MNT/Movies/movie"
    echo ad >"$MNT/Work/ad"
    vs folder "$MNT/Cameras" limit=1M trash=no-hold disks=home
    vs folder "$MNT/Family/Proxies" mirror=no
    vs mirror "$MNT"/{Cameras,Family,Work} "$CASE_DIR/mirror"
    vs_umount
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse --xattrs -cf - folders mirror | xz -9 >"$OUT/folders.tar.xz"
    rm -r "$CASE_DIR/mirror"
}

make_renumbered() {
    local request='{"recovery":"%032x","trash_end":0,"users":[{"from":%d,"to":%d}],"groups":[{"from":%d,"to":%d}]}'
    VSTACK_TRASH_DAYS=3650 vs_mount
    echo "a sentence" >"$MNT/note"
    chown 1001:2001 "$MNT/note"
    setfacl -m g:2001:r "$MNT/note"
    sleep 1
    echo "@$EPOCHREALTIME" >"$OUT/renumbered.since"
    setfacl -b "$MNT/note"
    chown 0:0 "$MNT/note"
    install -d -o 1001 -g 2001 "$MNT/folder"
    setfacl -m d:u:1001:r "$MNT/folder"
    vs_umount
    # shellcheck disable=SC2059
    printf "$request" 1 1001 1002 2001 2002 >"$DATA/renumbering.json"
    vs_mount
    vs_umount
    # shellcheck disable=SC2059
    printf "$request" 2 1002 1003 2002 2003 >"$DATA/renumbering.json"
    strace -f -o /dev/null -P "$DATA/renumbering.plan.new" -e inject=fsync,fdatasync:signal=KILL \
        "$VSTACKFS" -f --data "$DATA" "$MNT" || :
    mv "$DATA"/renumbering.plan{.new,}
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse -cf - renumbered | xz -9 >"$OUT/renumbered.tar.xz"
}

make_sealed() {
    VSTACK_TRASH_DAYS=3650 vs_mount
    echo before >"$MNT/video.part"
    basename "$(realpath "$MNT/.vstack/snapshots/now")" >"$OUT/sealed.snapshot"
    echo after >"$MNT/video.part"
    mv "$MNT/video.part" "$MNT/video"
    echo later >"$MNT/later.part"
    chmod 700 "$MNT"
    await "$PATIENCE_S" stores_have_all
    vs_kill9
    rm -f "$DATA"/meta/reserve.*
    pack sealed
}

make_crc64() {
    vs_mount
    lines 1 4000 >"$MNT/long.ts"
    describe crc64
    vs_kill9
    pack crc64
}

make_raised() {
    vs_mount
    lines 1 4000 >"$MNT/long.ts"
    describe raised
    vs_kill9
    pack raised
}

make_lineage() {
    vs_mount
    lines 1 2000 >"$MNT/first.ts"
    vs_umount
    vs salvage --from "$DATA" --into "$DATA/meta" --set-aside
    set_clock -168
    mount_with_clock
    mv "$MNT/first.ts" "$MNT/renamed.ts"
    echo "a sentence" >"$MNT/tvshow.nfo"
    describe lineage
    vs_umount
    rm -r "$DATA"/meta*
    pack lineage
}

make_runs() {
    vs_mount
    lines 1 2000 >"$MNT/first.ts"
    vs_umount
    cp -a "$DATA/meta" "$WORK/meta"
    mv "$DATA"/nodes/n{3..5} "$WORK/"
    vs_mount
    mv "$MNT/first.ts" "$MNT/renamed.ts"
    lines 2 2000 >"$MNT/second.ts"
    vs_umount
    rm -r "$DATA/meta"
    mv "$DATA"/nodes/n{1,2} "$WORK/"
    mv "$WORK"/n{3..5} "$DATA/nodes/"
    mv "$WORK/meta" "$DATA/"
    vs_mount
    for n in {1..6}; do
        lines $((n + 2)) 2000 >"$MNT/later-$n.ts"
        await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
    done
    vs_umount
    mv "$WORK"/n{1,2} "$DATA/nodes/"
    pack runs
    vs recover --yes --data "$DATA" --disk "$DATA"
    vs_mount
    describe runs
    vs_umount
}

make_fence() {
    vs_mount
    mkdir "$DATA/nodes/n6"
    vs node add "$DATA/nodes/n6" --mount "$MNT"
    vs node drain n6 --wait --mount "$MNT"
    vs node remove n6 --mount "$MNT"
    lines 1 4000 >"$MNT/long.ts"
    vs_umount
    cp -a "$DATA/meta" "$DATA/meta.armed"
    vs salvage --from "$DATA" --into "$DATA/meta.salvaged"
    mv "$DATA/meta" "$DATA/meta.rejected"
    cp -a "$DATA/meta.salvaged" "$DATA/meta"
    vs_mount
    lines 2 4000 >"$MNT/later.ts"
    describe fence
    vs_umount
    mv "$DATA/meta" "$DATA/meta.current"
    mv "$DATA/meta.rejected" "$DATA/meta"
    vs_refused 'older than node' --data "$DATA" "$MNT"
    mv "$DATA/meta" "$DATA/meta.rejected"
    mv "$DATA/meta.current" "$DATA/meta"
    rm -f "$DATA"/meta.*/reserve.*
    pack fence
}

make_guard() {
    VSTACK_TRASH_DAYS=3650 vs_mount
    mkdir -p "$MNT/Archive/2019" "$CASE_DIR/mirror"
    vs trash policy "$MNT/Archive" hold
    for name in moved 2019/clip released held; do echo "$name" >"$MNT/Archive/$name"; done
    mv "$MNT"/Archive/{moved,2019} "$MNT"
    for name in one two three; do echo "$name" >>"$MNT/appended"; done
    vs mirror --keep 365d "$MNT" "$CASE_DIR/mirror"
    rm "$MNT"/Archive/{released,held}
    vs trash release "$MNT/Archive/released"
    echo newest >"$MNT/appended"
    refute vs mirror "$MNT" "$CASE_DIR/mirror"
    describe guard
    vs_kill9
    ! is_mounted || force_umount "$MNT"
    tar -C "$CASE_DIR" --sort=name --sparse --xattrs -cf - guard mirror | xz -9 >"$OUT/guard.tar.xz"
}

has_witness() {
    "$ROOT/tests/e2e/kv_keys.py" "$DATA/meta" | jq -e '.namespace.s == 1 and .namespace.r >= 2'
}

make_alarms() {
    set_clock 0
    VSTACK_TRASH_DAYS=3650 mount_with_clock
    rm -rf "$CASE_DIR/mirror"
    mkdir "$MNT/Archive" "$CASE_DIR/mirror"
    vs trash policy "$MNT/Archive" hold
    for name in draft wedding; do echo "$name" >"$MNT/Archive/$name"; done
    lines 1 2000 >"$MNT/long.ts"
    vs mirror "$MNT" "$CASE_DIR/mirror"
    touch -d 2020-02-02 "$MNT/Archive/wedding"
    mv "$MNT/Archive/wedding" "$MNT/Archive/Thumbs.db"
    rm "$MNT/Archive/Thumbs.db"
    echo view >"$MNT/Archive/.DS_Store" && echo list >"$MNT/Archive/.DS_Store"
    set_clock 0 100
    vs trash config --mount "$MNT"
    describe alarms
    vs_umount
    has_witness
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse --xattrs -cf - alarms mirror | xz -9 >"$OUT/alarms.tar.xz"
}

make_effects() {
    vs_mount
    lines 1 2000 >"$MNT/salvaged.ts"
    vs_umount
    rm -r "$DATA/meta"
    vs salvage --from "$DATA" --into "$DATA/meta"
    vs_mount
    mkdir "$MNT/Series"
    await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
    lines 2 2000 >"$MNT/logged.ts"
    mv "$MNT/logged.ts" "$MNT/Series/renamed.ts"
    echo "a sentence" >"$MNT/Series/tvshow.nfo"
    describe effects
    await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
    vs_kill9
    pack effects
}

has_ranges() {
    "$ROOT/tests/e2e/kv_keys.py" "$DATA/meta" | jq -e '.acceptor | .d >= 2 and .q == null'
}

make_reclaimed() {
    local n
    vs_mount
    for n in 1 2 3 4 5; do lines "$n" 2000 >"$MNT/$n.ts"; done
    rm "$MNT/2.ts" "$MNT/4.ts"
    await "$PATIENCE_S" has_ranges
    describe reclaimed
    vs_kill9
    pack reclaimed
}

has_retry_records() {
    "$ROOT/tests/e2e/kv_keys.py" "$DATA/metas/1" | jq -e '.namespace.T >= 1'
}

make_retries() {
    cl_up
    lines 1 2000 >"$MNT/long.ts"
    echo "a sentence" >"$MNT/tvshow.nfo"
    describe retries
    cl_down # Only a clean stop writes namespace/ to its files.
    has_retry_records
    tar -C "$CASE_DIR" --sort=name --sparse -cf - retries | xz -9 >"$OUT/retries.tar.xz"
}

make_locks() {
    local other=$CASE_DIR/other holders=() frozen
    hold_lock() { # FILE SIGN
        flock --no-fork "$1" sh -c "touch '$2' && exec sleep $PATIENCE_S" &
        holders+=($!)
        await "$PATIENCE_S" test -e "$2"
    }
    cl_up
    cl_mount "$other" -o lease=3
    lines 1 2000 >"$MNT/long.ts"
    hold_lock "$MNT/long.ts" "$WORK/first"
    echo "written under a lock" >"$MNT/tvshow.nfo"
    describe locks
    frozen=$(vs_worker_pid "$(cl_mount_pid "$MNT")")
    kill -STOP "$frozen"
    hold_lock "$other/long.ts" "$WORK/second"
    # shellcheck disable=SC2046
    kill -KILL $(our_pids) $(our_node_pids) "${holders[@]}"
    umount -l "$MNT" "$other" 2>/dev/null || : # The guard of a mount may have been faster.
    tar -C "$CASE_DIR" --sort=name --sparse --exclude='reserve.*' -cf - locks | xz -9 >"$OUT/locks.tar.xz"
}

make_damaged() {
    local video
    video=$(make_video mkv small)
    VSTACK_TRASH_DAYS=3650 vs_mount
    lines 1 20000 >"$MNT/long.ts"
    vs_umount
    "$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n2" 200000
    vs_mount
    for _ in found clean; do reported vs scrub --wait --mount "$MNT"; done
    rm -rf "$CASE_DIR/mirror"
    mkdir "$CASE_DIR/mirror"
    cp "$video" "$MNT/wedding.mkv"
    touch -d 2020-02-02 "$MNT/wedding.mkv"
    described
    vs mirror "$MNT" "$CASE_DIR/mirror"
    sha256sum <"$video" >"$OUT/damaged.sum"
    lines 1 3000 >"$MNT/wedding.mkv"
    await "$PATIENCE_S" status_is .trash.alarm_files 1
    exec 7>>"$MNT/long.ts"
    vs mirror "$MNT" "$CASE_DIR/mirror" || equal "exit status during an alarm" $? 1
    exec 7>&-
    describe damaged
    vs_umount
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse --xattrs -cf - damaged mirror | xz -9 >"$OUT/damaged.tar.xz"
}

make_classes() {
    local n
    set_clock 0
    VSTACK_TRASH_DAYS=3650 mount_with_clock
    mkdir "$MNT"/{photos,work}
    for n in $(seq 100); do echo "$n" >"$MNT/photos/$n.jpg"; done
    lines 1 3000 | tee "$MNT/work/duplicate.ts" >"$MNT/work/twin.ts"
    lines 2 3000 >"$MNT/work/last.ts"
    touch -d 2020-02-02 "$MNT"/*/*
    echo draft >"$MNT/work/draft.txt"
    (cd "$MNT" && find . -type f -exec sha256sum {} + | sort -k 2) >"$OUT/classes.manifest"
    rm "$MNT"/photos/* "$MNT"/work/{duplicate.ts,last.ts,draft.txt}
    mkdir "$MNT/leaving" "$WORK/exported"
    touch "$MNT/leaving/download.part"
    rm "$MNT/leaving/download.part"
    echo exported >"$MNT/leaving/file"
    vs export --move --yes "$MNT/leaving" "$WORK/exported"
    run_hours 2
    status_is .trash.held_files 100
    vs_umount
    rm -f "$DATA"/meta/reserve.*
    tar -C "$CASE_DIR" --sort=name --sparse -cf - classes | xz -9 >"$OUT/classes.tar.xz"
}

make_log() {
    VSTACK_TRASH_DAYS=3650 cl_up
    mkdir -p "$MNT"/{family/draft,camera}
    lines 1 2000 | tee "$MNT"/family/draft/{deleted,edited,linked} >"$MNT/camera/clip"
    ln "$MNT/family/draft/linked" "$MNT/camera/link"
    (cd "$MNT" && find . -type f -exec sha256sum {} + | sort -k 2) >"$OUT/log.manifest"
    now >"$OUT/log.since"
    rm "$MNT/family/draft/deleted"
    seq 2200 | sed "s|.*|$MNT/camera/clip|" | xargs touch
    mv "$MNT/family/draft" "$MNT/family/wedding"
    echo edited >"$MNT/family/wedding/edited"
    seq 2200 | sed "s|.*|$MNT/camera/clip|" | xargs touch
    echo "through another name" >"$MNT/camera/link"
    cl_kill9_all
    ! is_mounted || force_umount "$MNT"
    tar -C "$CASE_DIR" --sort=name --sparse --exclude='reserve.*' -cf - log | xz -9 >"$OUT/log.tar.xz"
}

mkdir -p "$OUT"
[ $# -gt 2 ] || set -- "$1" "$2" data cluster encrypted bucket trash reclaimed retries holds acls grants folders locked crc64 fence guard effects alarms raised lineage runs locks damaged renumbered sealed classes log
for what in "${@:3}"; do
    DATA=$CASE_DIR/$what
    "make_$what"
done
ls -l "$OUT"

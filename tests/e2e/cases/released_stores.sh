#!/usr/bin/env bash
# Stores as released (tests/released/*, made by make.sh there) open with this build: everything is whole,
# also after they were written to and mounted again; uploads that a kill had cut off are treated as
# documented; the lost disk is reported.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the released trees have files of other owners"

unpack() { # ARCHIVE
    python3 -c 'import sys, tarfile; tarfile.open(sys.argv[1]).extractall(sys.argv[2])' "$1" "$CASE_DIR"
}

# Names in the manifest, and only those: what a kill cut off is looked at by itself.
tree() {
    fingerprint "$MNT" sha256sum | sed 's/[[:space:]]*$//' | grep -Ev '\./(new\.|flushed in|copied into)' || :
}

# A new mount publishes in the background, so the inbox is searched first: one walk could miss the file, or find it twice.
path_of() { # NAME
    find "$MNT/inbox" -name "$1" | grep . || find "$MNT" -name "$1"
}

# What a program had flushed is there, byte-exact, in the tree or still in the inbox; of a copy that ran
# nothing but bytes that were written.
cut_off_as_documented() {
    local name found
    for name in "flushed in the inbox.ts" "flushed in the tree.ts"; do
        found=$(path_of "$name")
        cmp "$WORK/written" "$found" || fail "'$found' is not what was flushed"
    done
    for name in "copied into the inbox.ts" "copied into the tree.ts"; do
        found=$(path_of "$name")
        [ -z "$found" ] || cmp -n "$(stat -c %s "$found")" "$WORK/written" "$found" || fail "'$found' has bytes that nobody wrote"
    done
}

whole() { # MANIFEST
    tree >"$WORK/tree"
    cmp "$1" "$WORK/tree" || fail "$(diff "$1" "$WORK/tree")"
    equal "user.mine of a file" "$(getfattr --absolute-names --only-values -n user.mine "$MNT/Series/tvshow.nfo")" kept
    equal "user.mine of a folder" "$(getfattr --absolute-names --only-values -n user.mine "$MNT/Series")" "kept, too"
    cut_off_as_documented
    equal "state of the lost disk" "$(node_state n4)" down
    await "$PATIENCE_S" status_is .state degraded
    equal "chunks lost" "$(vs_status .chunks_lost)" 0
}

# The cluster was made elsewhere: its folder, and addresses that are free here (from the range of vstackfs up).
move_here() {
    python3 - "$DATA" <<'PYTHON'
import json, random, re, socket, sys

path = sys.argv[1] + "/cluster.json"
cluster = json.load(open(path))
held = []
for process in cluster["metas"] + cluster["nodes"]:
    while True:
        held.append(socket.socket())
        port = random.randrange(20000, 32768)
        try:
            held[-1].bind(("127.0.0.1", port))
            break
        except OSError:
            pass
    process["url"] = "http://127.0.0.1:%d" % port
    process["data"] = re.sub(r".*(/(metas|nodes)/)", sys.argv[1] + r"\1", process["data"])
cluster["mounts"] = []
json.dump(cluster, open(path, "w"))
PYTHON
}

write_to_it() {
    cp "$WORK/written" "$MNT/inbox/new.ts"
    await "$PATIENCE_S" test -e "$MNT/new.ts"
    echo "another sentence" >"$MNT/new.txt"
    same "$WORK/written" "$MNT/new.ts"
}

seq -f %063.0f 1 100000 >"$WORK/written"
for released in "$ROOT"/tests/released/*/; do
    echo "== $released"
    [ -e "$released/data.tar.xz" ] || continue # It has only stores of other kinds.
    unpack "$released/data.tar.xz"
    DATA=$CASE_DIR/data
    vs_mount
    whole "$released/data.manifest"
    write_to_it
    vs_remount
    whole "$released/data.manifest"
    same "$WORK/written" "$MNT/new.ts"
    equal "what was written" "$(cat "$MNT/new.txt")" "another sentence"
    vs_umount

    # The stores alone give it back, too.
    rm -rf "$DATA/meta"
    vs salvage --from "$DATA" --into "$DATA/meta" >"$CASE_DIR/salvage.out" || last_moment "$CASE_DIR/salvage.out" ||
        fail "salvage: $(cat "$CASE_DIR/salvage.out")"
    vs_mount
    whole "$released/data.manifest"
    vs_umount

    unpack "$released/cluster.tar.xz"
    DATA=$CASE_DIR/cluster
    move_here
    vs_refused 'node n4 did not start' up --dir "$DATA" "$MNT"
    cl_up --degraded
    whole "$released/cluster.manifest"
    write_to_it
    cl_down
    cl_up --degraded
    whole "$released/cluster.manifest"
    same "$WORK/written" "$MNT/new.ts"
    cl_down
    rm -rf "$CASE_DIR/data" "$CASE_DIR/cluster"
done

# Encrypted ones open with their key, and their stores alone give them back, too.
(umask 077; echo 'correct horse battery' >"$WORK/key")
whole_again() { # MANIFEST
    vs_mount --key-file "$WORK/key"
    tree >"$WORK/tree"
    cmp "$1" "$WORK/tree" || fail "$(diff "$1" "$WORK/tree")"
    equal "state of the lost disk" "$(node_state n4)" down
}
for released in "$ROOT"/tests/released/*/encrypted.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/encrypted
    vs_refused 'no key was given' --data "$DATA" "$MNT"
    whole_again "${released%.tar.xz}.manifest"
    write_to_it
    vs_umount
    rm -rf "$DATA/meta"
    vs salvage --from "$DATA" --into "$DATA/meta" --key-file "$WORK/key" >"$CASE_DIR/salvage.out" ||
        last_moment "$CASE_DIR/salvage.out" || fail "salvage: $(cat "$CASE_DIR/salvage.out")"
    whole_again "${released%.tar.xz}.manifest"
    vs_umount
    rm -rf "$DATA"
done

# The changes in a trash can be undone. They are of the day of the release, and expire after ten years.
for released in "$ROOT"/tests/released/*/trash.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/trash
    vs_mount
    vs undo --permissions --since "$(cat "${released%.tar.xz}.since")" "$MNT" >"$CASE_DIR/said"
    tree | diff "${released%.tar.xz}.manifest" -
    equal "user.mine after an undo" "$(getfattr --absolute-names --only-values -n user.mine "$MNT/tvshow.nfo")" kept
    vs_umount
    rm -rf "$DATA"
done

# Holds and policies stay in force.
for released in "$ROOT"/tests/released/*/holds.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/holds
    vs_mount
    equal "files that emptying leaves" "$(vs trash empty --json --mount "$MNT" | jq .trash.held_files)" 21
    vs trash restore "$MNT" >"$CASE_DIR/said"
    tree | diff "${released%.tar.xz}.manifest" -
    vs trash policy "$MNT/Archive" | finds 'policy: hold'
    vs_umount
    rm -rf "$DATA"
done

# Fragments with CRC-64 digests pass a salvage and a scrub, with all later versions of store.id.
for released in "$ROOT"/tests/released/*/{crc64,raised}.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/$(basename "$released" .tar.xz)
    rm -rf "$DATA/meta" "$DATA"/nodes/*/scrub
    vs salvage --from "$DATA" --into "$DATA/meta" >"$CASE_DIR/salvage.out" || last_moment "$CASE_DIR/salvage.out" ||
        fail "salvage: $(cat "$CASE_DIR/salvage.out")"
    vs_mount
    await "$PATIENCE_S" status_is '[.nodes[] | select(.id != "n4") | .verified_s > 0] | all' true
    equal "damaged fragments" "$(vs_status .bad_fragments)" 0
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
done

# The sequence numbers decide which history is the later one, against their times.
for released in "$ROOT"/tests/released/*/lineage.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/lineage
    vs salvage --from "$DATA" --into "$DATA/meta" >"$CASE_DIR/salvage.out"
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
done

# The runs tell two histories apart that have used the same slots.
for released in "$ROOT"/tests/released/*/runs.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/runs
    vs_mount
    await "$PATIENCE_S" has_problem other_history
    vs_umount
    vs recover --yes --data "$DATA" --disk "$DATA" >"$CASE_DIR/salvage.out"
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
done

# Raised metadata mounts and takes changes, and the metadata that it has replaced is refused.
for released in "$ROOT"/tests/released/*/fence.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/fence
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    mkdir "$MNT/new"
    vs_umount
    for mode in armed rejected salvaged; do
        rm -r "$DATA/meta"
        mv "$DATA/meta.$mode" "$DATA/meta"
        vs_refused 'older than node' --data "$DATA" "$MNT"
    done
    rm -rf "$DATA"
done

# Fragments whose checksums are not in their registers can be read, and a log with effects can be salvaged.
for released in "$ROOT"/tests/released/*/effects.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/effects
    vs salvage --from "$DATA" --into "$CASE_DIR/salvaged" >/dev/null
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -r "$DATA/meta"
    mv "$CASE_DIR/salvaged" "$DATA/meta"
    rm -r "$DATA/nodes"
    tar -C "$CASE_DIR" -xf "$released" effects/nodes
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
done

# What has left an archive stays protected, and a mirror restores with its staged file and its settings.
for released in "$ROOT"/tests/released/*/guard.tar.xz; do
    echo "== $released"
    tar -C "$CASE_DIR" --xattrs -xf "$released"
    DATA=$CASE_DIR/guard
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    rm -r "$MNT"/{moved,2019}
    equal "files that emptying leaves" "$(vs trash empty --json --mount "$MNT" | jq .trash.held_files)" 3
    vs_umount
    rm -rf "$DATA"
    vs_mount
    vs mirror --restore "$CASE_DIR/mirror" "$MNT" >"$CASE_DIR/said"
    equal "the staged file" "$(cat "$MNT/appended")" newest
    equal "the remembered --keep" "$(vs_status '.mirrors[0].keep_s')" $((365 * 86400))
    vs_umount
    rm -rf "$DATA" "$CASE_DIR/mirror"
done

# The ages of held files and the running time are read, and so are a mirror's checksums and settings.
for released in "$ROOT"/tests/released/*/alarms.tar.xz; do
    echo "== $released"
    tar -C "$CASE_DIR" --xattrs -xf "$released"
    DATA=$CASE_DIR/alarms
    vs_mount
    tree | diff "${released%.tar.xz}.manifest" -
    equal "held files and alarms" "$(vs trash ls --json --mount "$MNT" | jq -c '.trash | [.held_files, .alarm_files]')" '[2,1]'
    equal "hours of running time" "$(vattr "$MNT" mirrors | jq '.running_s / 3600 | floor')" 100
    vs_umount
    rm -rf "$DATA"
    vs_mount
    equal "verified copies" "$(vs mirror --restore --json "$CASE_DIR/mirror" "$MNT" | jq .verified)" 3
    vs trash policy "$MNT/Archive" | finds hold
    vs mirror "$MNT" "$CASE_DIR/mirror" >"$CASE_DIR/said"
    vs_umount
    rm -rf "$DATA" "$CASE_DIR/mirror"
done

# The first log record after an upgrade has slots from before the first run. A salvage that applies it lacks nothing, also
# while it is the newest record, whose id the metadata cannot know.
for released in "$ROOT"/tests/released/*/alarms.tar.xz; do
    echo "== $released, salvaged after its first start"
    tar -C "$CASE_DIR" --xattrs -xf "$released" alarms
    DATA=$CASE_DIR/alarms
    vs_mount
    mkdir "$MNT/new"
    vs_umount
    "$ROOT/node/directory/vstack-extract.py" --list "$DATA"/nodes/* >"$CASE_DIR/said"
    rm -r "$DATA/meta"
    vs salvage --from "$DATA" --into "$DATA/meta" >"$CASE_DIR/salvage.out" || fail "salvage: $(cat "$CASE_DIR/salvage.out")"
    vs_mount
    rmdir "$MNT/new"
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
done

# ACLs are kept, and inherited.
for released in "$ROOT"/tests/released/*/acls.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/acls
    vs_mount
    (cd "$MNT" && getfacl -n Series Series/*) | sed '/^$/d' | diff "${released%.tar.xz}.manifest" -
    : >"$MNT/Series/new"
    getfacl -np "$MNT/Series/new" | finds 'group:1001:rw-'
    vs_umount
    rm -rf "$DATA"
done

# Ranges of reclaimed registers hide no file, and grow when the files between them are deleted.
has_at_most_registers() { # COUNT
    at_most "registers" "$("$ROOT/tests/e2e/kv_keys.py" "$DATA/meta" | jq '.acceptor.r // 0')" "$1"
}
for released in "$ROOT"/tests/released/*/reclaimed.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/reclaimed
    VSTACK_TRASH_DAYS=0 vs_mount # The deleted files must be collected.
    tree | diff "${released%.tar.xz}.manifest" -
    equal "videos by the chunk sums" "$(vs_status '.space.bytes >= .logical_bytes and .chunks >= .files')" true
    rm "$MNT"/*.ts
    await "$PATIENCE_S" has_at_most_registers 2 # those of the metadata snapshot
    vs_umount
    rm -rf "$DATA"
done

# A new client's first change reads the retry records of the others.
for released in "$ROOT"/tests/released/*/retries.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/retries
    move_here
    cl_up
    write_to_it
    tree | diff "${released%.tar.xz}.manifest" -
    cl_down
    rm -rf "$DATA"
done

# A lock is still held by its dead mount, and ends with that mount's lease.
for released in "$ROOT"/tests/released/*/locks.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/locks
    move_here
    cl_daemons
    cl_mount "$MNT" -o lease=600
    refute flock -n "$MNT/long.ts" true
    vs umount "$MNT"
    cl_mount "$MNT" -o lease=3
    flock -w "$PATIENCE_S" "$MNT/long.ts" true
    write_to_it
    tree | diff "${released%.tar.xz}.manifest" -
    vs umount "$MNT"
    cl_down
    rm -rf "$DATA"
done

# The log of a trash gives the same results while it is being indexed, and after a crash at that time.
for released in "$ROOT"/tests/released/*/log.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/log
    move_here
    for is_killed in true false; do
        cl_daemons
        cl_mount "$MNT"
        equal "the trash of a renamed folder" "$(vs trash ls --json "$MNT/family/wedding" | jq -r '[.entries[].path] | join(" ")')" \
            "family/draft/deleted family/wedding/edited"
        ! $is_killed || cl_kill9_all
        ! $is_killed || ! is_mounted || force_umount "$MNT"
    done
    vs undo --since "$(cat "${released%.tar.xz}.since")" "$MNT/family" >"$CASE_DIR/said"
    (cd "$MNT" && sha256sum --quiet -c "${released%.tar.xz}.manifest")
    vs umount "$MNT"
    cl_down
    rm -rf "$DATA"
done

# The disks and the mirror each know which version of a video is damaged, and the nodes know when they were scrubbed.
for released in "$ROOT"/tests/released/*/damaged.tar.xz; do
    echo "== $released"
    tar -C "$CASE_DIR" --xattrs -xf "$released"
    DATA=$CASE_DIR/damaged
    "$ROOT/node/directory/vstack-extract.py" --to "$CASE_DIR/extracted" "$DATA"/nodes/* >"$CASE_DIR/said"
    sha256sum <"$CASE_DIR/extracted/wedding.mkv" | cmp - "${released%.tar.xz}.sum"
    mounted_s=$EPOCHSECONDS
    vs_mount --scrub-period 3650d
    await "$PATIENCE_S" status_is "[.nodes[] | .verified_s > 0 and .verified_s < $mounted_s] | all" true
    same "$MNT/long.ts" "$MNT/.vstack/snapshots/now/long.ts"
    tree | diff "${released%.tar.xz}.manifest" -
    vs_umount
    rm -rf "$DATA"
    vs_mount
    vs mirror --restore "$CASE_DIR/mirror" "$MNT" >"$CASE_DIR/said"
    sha256sum <"$MNT/wedding.mkv" | cmp - "${released%.tar.xz}.sum"
    vs_umount
    rm -rf "$DATA" "$CASE_DIR"/{mirror,extracted}
done

# Classes and a mass change stay, also through a salvage.
for released in "$ROOT"/tests/released/*/classes.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/classes
    for how in opened salvaged; do
        vs_mount
        equal "the classes, $how" "$(vs trash ls --json --mount "$MNT" |
            jq -c '[.entries[] | "\(.class) \(.hold)"] | group_by(.) | map("\(length) \(.[0])")')" \
            '["100 last_copy mass_change","1 last_copy null","1 replaced null","1 routine null"]'
        [ $how = opened ] || break
        vs_umount
        rm -rf "$DATA/meta"
        vs salvage --from "$DATA" --into "$DATA/meta" >"$CASE_DIR/salvage.out"
    done
    vs trash restore "$MNT" >"$CASE_DIR/said"
    (cd "$MNT" && sha256sum --quiet -c "${released%.tar.xz}.manifest")
    vs_umount
    rm -rf "$DATA"
done

# A bucket opens with its data directory, and without. Its film has a probe chunk.
export AWS_ACCESS_KEY_ID=testkey AWS_SECRET_ACCESS_KEY=testsecret
bucket_is_whole() { # MANIFEST
    vs_mount
    tree >"$WORK/tree"
    cmp "$1" "$WORK/tree" || fail "$(diff "$1" "$WORK/tree")"
    at_least "bytes of the probe chunk" "$(vs_info "$MNT/film.mp4" .probe_chunk_bytes)" 1
    vs fsck "$MNT" >"$CASE_DIR/said"
}
for released in "$ROOT"/tests/released/*/bucket.tar.xz; do
    echo "== $released"
    unpack "$released"
    DATA=$CASE_DIR/bucket
    S3_ENDPOINT='' S3_PORT=19777 s3_start
    bucket_is_whole "${released%.tar.xz}.manifest"
    write_to_it
    vs_umount
    rm -rf "$DATA/meta"
    vs salvage --from s3://films/released --endpoint "$ENDPOINT" --into "$DATA/meta" >"$CASE_DIR/salvage.out"
    bucket_is_whole "${released%.tar.xz}.manifest"
    vs_umount
    S3_CEPH='' s3_kill
    rm -rf "$DATA" "$CASE_DIR/s3"
done

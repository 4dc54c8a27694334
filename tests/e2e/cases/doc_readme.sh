#!/usr/bin/env bash
# The commands of README.md do what is written there, typed as printed, in the state in which a person needs
# them. They name /mnt, /srv and /var/lib: the case has these, and a network, to itself.
if [ "$(id -u)" -eq 0 ] && [ -z "${OWN_ROOM:-}" ]; then
    OWN_ROOM=1 exec unshare --mount --propagation slave --net bash "$0"
fi
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it mounts folders of its own on /mnt, /srv and /var/lib"
MNT=/mnt/videos

for dir in /mnt /srv /var/lib; do
    case $CASE_DIR/ in "$dir"/*) skip "this checkout is below $dir" ;; esac
    mkdir -p "$CASE_DIR/room$dir"
    mount --bind "$CASE_DIR/room$dir" "$dir"
done
ip link set lo up
# Mounts of others are not seen here: `vstackfs status` finds the only one. (They stay where they are; one that
# were shared with the outside is left alone.)
awk '/ - fuse.vstackfs / && !/ shared:/ { print $5 }' /proc/self/mountinfo | while read -r other; do umount -l "$other"; done
mkdir -p /mnt/videos /mnt/usb "$WORK/build/release"
cd "$WORK" || exit

# The programs where README.md has them. A daemon stays in the foreground; a person types on in another
# terminal once it is ready.
ln -s "$VSTACKFS" build/release/vstackfs
for daemon in node meta; do
    cat >"build/release/vstack-$daemon" <<SCRIPT
#!/bin/bash
"$BUILD/vstack-$daemon" "\$@" >"$CASE_DIR/$daemon.ready" 2>>"$CASE_DIR/daemon.err" &
until [ -s "$CASE_DIR/$daemon.ready" ]; do kill -0 \$! || exit 1; sleep 0.05; done
SCRIPT
    chmod +x "build/release/vstack-$daemon"
done
printf 'vo=null\nao=null\nuntimed=yes\nframes=20\n' >mpv.conf # no screen here
export MPV_HOME=$WORK
make() { # it is built
    :
}
mpv() { # on a slow machine a video can take longer to leave the inbox than a lookup waits for it
    local deadline=$((SECONDS + PATIENCE_S))
    until [ -e "$1" ] || [ $SECONDS -ge $deadline ]; do sleep 0.05; done
    command mpv "$@"
}
export -f make mpv
export PATIENCE_S

typed() { # HEADING [WITHOUT]
    python3 "$ROOT/tests/e2e/doc_console.py" "${README:-$ROOT/README.md}" "$@"
}

cp "$(make_video mkv small)" film.mkv
typed "## Use"
refute is_mounted

# ---- the metadata is damaged or gone; mounted, or not any more -----------------------------------

damage() {
    case $1 in
    damaged) for f in DATA/meta/*/MANIFEST*; do head -c 100 /dev/urandom >"$f"; done ;;
    gone) rm -r DATA/meta ;;
    esac
}
all_is_back() {
    same film.mkv "$MNT/film.mkv"
    equal "the small file" "$(cat "$MNT/Series/tvshow.nfo")" "a sentence"
}
stores_have_all() {
    [ "$(vs_status .metadata_copy_lag_ms)" = 0 ]
}
lost='## When the metadata is lost'
kept=0
build/release/vstackfs --data DATA "$MNT" >said
mkdir "$MNT/Series"
echo "a sentence" >"$MNT/Series/tvshow.nfo"
cp film.mkv "$MNT/film.mkv"
typed "$lost" 'umount|restore|salvage|--data' # the backup, while all is well
for how in damaged gone; do
    for command in restore salvage; do
        other=$([ $command = restore ] && echo salvage || echo restore)
        for state in mounted unmounted; do
            await "$PATIENCE_S" stores_have_all
            [ $state = mounted ] || vs_umount
            damage $how
            if [ $state = unmounted ]; then # the mount says what is wrong, and both ways out
                : >"$CASE_DIR/said"
                refute build/release/vstackfs --data DATA "$MNT"
                for way in restore salvage; do
                    grep -q "vstackfs $way" "$CASE_DIR/said" || fail "the mount does not name $way: $(cat "$CASE_DIR/said")"
                done
            fi
            echo "== $how, $state: $command"
            # the block of one of the two ways, without the line for a mount when there is none
            awk -v h="$lost" -v skip="vstackfs $other" -v out=recipe.md '
                $0 == h { inside = 1; print >out; next }
                /^## / { inside = 0 }
                inside && /^```$/ { if (open = !open) block = ""; else if (!index(block, skip) && !index(block, "vstackfs backup")) printf "```\n%s```\n", block >out; next }
                inside && open { block = block $0 "\n" }' "${README:-$ROOT/README.md}"
            README=recipe.md typed "$lost" "$([ $state = mounted ] && echo '^$' || echo umount)"
            all_is_back
            [ $how = gone ] || kept=$((kept + 1))
        done
    done
done
at_least "damaged metadata that was set aside" "$(find DATA -maxdepth 1 -name 'meta.aside-*' | wc -l)" "$kept"
vs_umount

# ---- nodes, a cluster, the metadata daemon -------------------------------------------------------

typed "## Storage nodes"
grep -q '^vstack-node n1 ready on 127.0.0.1:7001$' "$CASE_DIR/node.ready" || fail "no node: $(cat "$CASE_DIR/daemon.err")"
typed "## More than one machine or disk: a local cluster"
equal "processes of the cluster after down" "$(our_pids)" ""
typed "## Metadata daemon"
grep -q '^vstack-meta 1 ready on 127.0.0.1:7101$' "$CASE_DIR/meta.ready" || fail "no replica: $(cat "$CASE_DIR/daemon.err")"

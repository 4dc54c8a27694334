#!/usr/bin/env bash
# The commands of the README, the quick start, the metadata recovery and the cluster page work as printed, in the state
# in which a reader needs them. doc_operations.sh runs the other sections.
. "$(dirname "$0")/../doc_lib.sh"

# A daemon stays in the foreground; the reader continues in another terminal once it is ready.
for daemon in node meta; do
    cat >"build/release/vstack-$daemon" <<SCRIPT
#!/bin/bash
"$BUILD/vstack-$daemon" "\$@" >"$CASE_DIR/$daemon.ready" 2>>"$CASE_DIR/daemon.err" &
until [ -s "$CASE_DIR/$daemon.ready" ]; do kill -0 \$! || { cat "$CASE_DIR/daemon.err"; exit 1; }; sleep 0.05; done
cat "$CASE_DIR/$daemon.ready"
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

at_most "words in README.md" "$(wc -w <"$ROOT/README.md")" 900
typed README.md "## A short session"
typed docs/guide/PLANNING.md plan
for section in "### Without installing" "### On one disk" "## Store and play a video"; do
    typed docs/guide/BY_HAND.md "$section"
done
redundant_storage # The quick start has five disks.
typed docs/guide/QUICKSTART.md "## Inspect the library"
typed docs/guide/BY_HAND.md "## Unmount"
refute is_mounted

# ---- the metadata is damaged or gone; mounted, or not any more -----------------------------------

damage() {
    case $1 in
    damaged) for f in "$DATA"/meta/*/MANIFEST*; do head -c 100 /dev/urandom >"$f"; done ;;
    gone) rm -r "${DATA:?}/meta" ;;
    esac
}
kept=0
vs_mount
mkdir "$MNT/Series"
echo "a sentence" >"$MNT/Series/tvshow.nfo"
typed docs/reference/REBUILDING.md "## Back up the metadata"
for how in damaged gone; do
    for section in "## Restore from a backup" "## Salvage from the nodes"; do
        for state in mounted unmounted; do
            echo "== $how, $state: $section"
            await "$PATIENCE_S" nodes_have_all_metadata
            [ $state = mounted ] || vs_umount
            damage $how
            if [ $state = mounted ]; then
                typed docs/reference/REBUILDING.md "$section"
            else
                : >"$CASE_DIR/said"
                refute vstackfs "$MNT"
                grep -q "vstackfs recover" "$CASE_DIR/said" || fail "the mount does not name recover: $(cat "$CASE_DIR/said")"
                typed docs/reference/REBUILDING.md "$section" umount
            fi
            same holiday.mkv "$MNT/holiday.mkv"
            equal "the small file" "$(cat "$MNT/Series/tvshow.nfo")" "a sentence"
            [ $how = gone ] || kept=$((kept + 1))
        done
    done
done
at_least "damaged metadata that was set aside" "$(find "$DATA" -maxdepth 1 -name 'meta.aside-*' | wc -l)" "$kept"
vs_umount

# ---- a cluster, and the daemons by hand ----------------------------------------------------------

typed docs/DEPLOYMENT.md "## Start a local cluster"
typed docs/DEPLOYMENT.md "## Stop it"
equal "processes of the cluster after down" "$(our_pids)$(our_node_pids)" ""
typed docs/DEPLOYMENT.md "### A storage node"
typed docs/DEPLOYMENT.md "### A metadata replica"

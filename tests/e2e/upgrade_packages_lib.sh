# shellcheck shell=bash
# Three machines that run the package of RELEASE under systemd get this build's package, as
# docs/operations/UPGRADING.md describes. The package restarts nothing across cluster formats, and everything within one.
. "$(dirname "${BASH_SOURCE[0]}")/deploy_systemd_lib.sh"

is_healthy() {
    dp_status_is "$1" '"\(.state) \(.tolerates.machines)"' "ok 1"
}

# runs_version MACHINE VERSION COUNT: so many of the replicas and nodes, as the commands of that machine see them.
runs_version() {
    dp_status_is "$1" "[.metas[], .nodes[] | select(.version == \"$2\")] | length" "$3"
}

store_video() {
    make_bytes "$WORK/videos/$1" $((CHUNK + 1000))
    dp_on alpha cp "/case/videos/$1" /mnt/videos/inbox/
    await "$PATIENCE_S" dp_on alpha diff -r -x inbox /case/videos /mnt/videos
}

# dp_machine installs vstack.deb.
mv "$WORK/vstack.deb" "$WORK/new.deb"
make_released_package "$RELEASE" "$WORK/vstack.deb"
dp_cluster
await "$PATIENCE_S" is_healthy alpha
mkdir "$WORK/videos"
store_video before
mkfifo "$WORK/resume"
dp_on alpha sh -c 'exec </mnt/videos/before; echo >/case/opened; cat /case/resume; cmp - /case/videos/before' &
reader=$!
await "$PATIENCE_S" test -e "$WORK/opened"

for name in beta alpha gamma; do
    echo "== $name"
    dp_on $name dpkg --force-depends -i /case/new.deb </dev/null | tee "$WORK/$name.said"
    finds 'new cluster format' <"$WORK/$name.said"
    store_video "after-$name"
done
echo >"$WORK/resume"
wait "$reader" || fail "the file that was open during the installation has other bytes"
dp_on alpha vstackfs recover --yes >"$WORK/said" 2>&1 && fail "recover has taken the running replicas for lost"
finds 'another cluster format' <"$WORK/said"

echo "== the restart"
restarts=()
for name in beta alpha gamma; do
    dp_on $name sh -c "$(sed -n 's/^  sudo //p' "$WORK/$name.said")" &
    restarts+=($!)
done
for pid in "${restarts[@]}"; do wait "$pid"; done
version=$(dp_on alpha vstackfs --version | cut -d ' ' -f 2)
for observer in alpha beta gamma; do
    await "$PATIENCE_S" runs_version $observer "$version" 9
    await "$PATIENCE_S" is_healthy $observer
done
store_video after-restart

echo "== a package with the same format"
before=$(dp_on beta systemctl show -P MainPID 'vstack-meta@*')
dp_on beta dpkg --force-depends -i /case/new.deb </dev/null >"$WORK/said"
refute grep 'new cluster format' "$WORK/said"
[ "$(dp_on beta systemctl show -P MainPID 'vstack-meta@*')" != "$before" ] || fail "the replica was not restarted"
await "$PATIENCE_S" is_healthy alpha
equal "version of the mount" "$(dp_on alpha vstackfs status --json --mount /mnt/videos | jq -r .version)" "$version"
dp_on alpha vstackfs fsck --verify --mount /mnt/videos

# The upgraded library survives the loss of a machine.
dp_power_off gamma
dp_on alpha systemctl restart vstackfs
await "$PATIENCE_S" dp_on alpha diff -r -x inbox /case/videos /mnt/videos

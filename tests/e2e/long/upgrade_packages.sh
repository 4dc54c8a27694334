#!/usr/bin/env bash
# Three machines that run the package of RELEASE (default: 1.1.0) under systemd get this build's package, one at a time, as
# docs/operations/UPGRADING.md describes. A file stays open throughout, and each mixed state accepts a new one.
# limit: 1800
. "$(dirname "$0")/../deploy_systemd_lib.sh"

RELEASE=${RELEASE:-a7aa1efd}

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

upgraded=0
for name in beta alpha gamma; do
    echo "== $name"
    dp_on $name dpkg --force-depends -i /case/new.deb </dev/null
    version=$(dp_on $name vstackfs --version | cut -d ' ' -f 2)
    upgraded=$((upgraded + 3)) # one replica and two nodes
    for observer in alpha beta gamma; do
        await "$PATIENCE_S" runs_version $observer "$version" $upgraded
        await "$PATIENCE_S" is_healthy $observer
    done
    store_video "after-$name"
done

echo >"$WORK/resume"
wait "$reader" || fail "the file that was open during the upgrade has other bytes"
equal "version of the mount" "$(dp_on alpha vstackfs status --json --mount /mnt/videos | jq -r .version)" "$version"
dp_on alpha vstackfs fsck --verify --mount /mnt/videos

# The upgraded library survives the loss of a machine.
dp_power_off gamma
dp_on alpha systemctl restart vstackfs
await "$PATIENCE_S" dp_on alpha diff -r -x inbox /case/videos /mnt/videos

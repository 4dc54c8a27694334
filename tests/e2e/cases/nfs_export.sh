#!/usr/bin/env bash
# mount-examples/exports: a film that an NFS client is reading goes on after a restart of the mount. mount-examples/autofs:
# the store is mounted for whoever looks into its folder, with its web page. Server, client and automounter are those of
# Linux itself, in a small machine of their own.
. "$(dirname "$0")/../machine_lib.sh"
for tool in exportfs mount.nfs4; do
    command -v "$tool" >/dev/null || skip "$tool is missing (package nfs-kernel-server)"
done

make_bytes "$WORK/film" $((2 * MIB))
make_bytes "$WORK/other" $((3 * MIB))
sed 's|:/var/lib/vstack|:/mnt/data|; s|nosuid|&,web=127.0.0.1:8080|' "$ROOT/mount-examples/autofs" >"$WORK/autofs"
sed 's|192.0.2.1|127.0.0.1|' "$ROOT/mount-examples/exports" >"$WORK/exports"
grep -q '^/mnt/videos .*127.0.0.1(' "$WORK/exports" || fail "the example has another network now"
machine_run nfs_machine.sh

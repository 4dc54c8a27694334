#!/usr/bin/env bash
# import, export and mirror with NFSv4.2. Server and client are those of Linux itself, in a small machine of their own.
. "$(dirname "$0")/../machine_lib.sh"
for tool in exportfs mount.nfs4; do
    command -v "$tool" >/dev/null || skip "$tool is missing (package nfs-kernel-server)"
done

cp "$ROOT/tests/e2e/file_systems_lib.sh" "$WORK"
sed -n '/^## Pull from another NAS/,/^## /p' "$ROOT/docs/guide/MIGRATION.md" | grep -E '^(mkdir|mount|vstackfs) ' |
    sed "s|nas:/mnt/tank/movies|127.0.0.1:/source|; s|^vstackfs|$VSTACKFS|" >"$WORK/pull"
truncate -s 1G "$WORK/nas.img" && mkfs.ext4 -q -J size=4 -T largefile "$WORK/nas.img"
machine_run import_nfs_machine.sh

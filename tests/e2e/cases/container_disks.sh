#!/usr/bin/env bash
# Nodes in containers with boot ids of their own, as in LXC, share their disk if they name the same machine.
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it replaces the boot id in a mount namespace"

mkdir "$CASE_DIR/bin"
cp "$VSTACKFS" "$BUILD/vstack-meta" "$CASE_DIR/bin"
cat >"$CASE_DIR/bin/vstack-node" <<NODE
#!/usr/bin/env bash
cat /proc/sys/kernel/random/uuid >"$CASE_DIR/boot.\$\$"
exec unshare -m bash -c 'mount --bind "\$0" /proc/sys/kernel/random/boot_id && exec "\$@"' \\
    "$CASE_DIR/boot.\$\$" "$BUILD/vstack-node" "\$@"
NODE
chmod +x "$CASE_DIR/bin/vstack-node"
VSTACKFS=$CASE_DIR/bin/vstackfs VSTACK_MACHINE=host cl_up --metas 1
make_bytes "$MNT/video" "$MIB"
equal "containers" "$(find "$CASE_DIR" -maxdepth 1 -name 'boot.*' | wc -l)" 5
await "$PATIENCE_S" status_is .tolerates.of_disks 1
cl_down

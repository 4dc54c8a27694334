# shellcheck shell=bash
# The machine of tests/e2e/machine_lib.sh with Linux 6.12, the kernel of Debian 13, in QEMU with software emulation and
# without a network. Needs root, x86-64, and Debian 12 or 13. QEMU_OPTIONS adds devices.
#
# The kernel's package is downloaded by apt, and unpacked into ${XDG_CACHE_HOME:-~/.cache}/vstack-platforms.
MACHINE_IS_QEMU=1
export LIMIT_FACTOR=${LIMIT_FACTOR:-3}
. "$(dirname "${BASH_SOURCE[0]}")/../e2e/machine_lib.sh"

series=6.12
QEMU_OPTIONS=()
kernel=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-platforms/linux-$series
for tool in qemu-system-x86_64 busybox cpio xz; do
    command -v "$tool" >/dev/null || fail "$tool is missing: apt-get install qemu-system-x86 busybox-static cpio xz-utils"
done
! ldd "$(command -v busybox)" >/dev/null 2>&1 || fail "busybox is not static: apt-get install busybox-static"

fetch_kernel() {
    local package
    # Debian 12 has the series under the first name, and Debian 13 under the second.
    package=$(apt-cache depends "linux-image-$series-amd64" linux-image-amd64 |
        awk -v prefix="linux-image-$series." '$1 == "Depends:" && index($2, prefix) == 1 && !found++ { print $2 }')
    [ -n "$package" ] || fail "apt knows no Linux $series: run apt-get update"
    (cd "$CASE_DIR" && apt-get -q -o APT::Sandbox::User=root download "$package")
    rm -rf "$kernel.new"
    mkdir -p "$kernel.new"
    dpkg -x "$CASE_DIR"/linux-image-*.deb "$kernel.new"
    [ -e "$kernel.new/lib" ] || ln -s usr/lib "$kernel.new/lib"
    depmod -b "$kernel.new" "${package#linux-image-}"
    mv "$kernel.new" "$kernel"
}

# The initial RAM disk mounts this machine's root read-only, and starts the program that the kernel passes to it.
make_initrd() {
    local dir=$CASE_DIR/initrd file n=10
    mkdir -p "$dir"/{modules,host}
    cp "$(command -v busybox)" "$dir"
    for file in $(modprobe -d "$kernel" -S "$version" --show-depends -a virtio_pci 9pnet_virtio 9p |
        awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
        n=$((n + 1))
        xz -dcf "$file" >"$dir/modules/$n.ko"
    done
    install /dev/stdin "$dir/init" <<'INIT'
#!/busybox sh
for module in /modules/*.ko; do /busybox insmod "$module"; done
/busybox mount -t 9p -o trans=virtio,version=9p2000.L,ro,cache=loose,msize=512000 host /host
/busybox mount -t devtmpfs dev /host/dev
exec /busybox switch_root /host "$INIT"
INIT
    (cd "$dir" && find . | cpio -o -H newc --quiet) >"$CASE_DIR/initrd.cpio"
}

machine_modules() {
    echo "$kernel/lib/modules"
}

# Emulated AVX is slower than SSE.
machine_boot() {
    exec setsid timeout $((10 * PATIENCE_S)) qemu-system-x86_64 -accel tcg -cpu max,-avx,-avx2 -smp 2 -m 2048 \
        -nodefaults -nic none -display none -serial stdio -no-reboot "${QEMU_OPTIONS[@]}" \
        -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
        -kernel "$kernel/boot/vmlinuz-$version" -initrd "$CASE_DIR/initrd.cpio" \
        -append "console=ttyS0 loglevel=1 panic=-1 mitigations=off cryptomgr.notests INIT=$*"
}

[ -d "$kernel" ] || fetch_kernel
version=$(ls "$kernel/lib/modules")
make_initrd

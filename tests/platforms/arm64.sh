#!/usr/bin/env bash
# Cross-builds for arm64 into build/arm64 and runs the unit tests under qemu-user.
# Ends with the line "N passed, N failed[, N skipped]".
#
#   [T=test_crc] [FOLDER=node] tests/platforms/arm64.sh
#
# Needs Debian on Linux 6.7 or later, where a user namespace can have its own binfmt_misc. Installs
# the cross compiler, qemu-user and mmdebstrap (root or sudo) and changes nothing else on the host:
# the arm64 packages of the host's release are only extracted, into ~/.cache/vstack-platforms.
set -euo pipefail
cd "$(dirname "$0")/../.."

TRIPLET=aarch64-linux-gnu
# Debian 12 and 13 have no GCC 16, so clang compiles, and their cross compiler brings the linker and the startup files.
TOOLS=(clang-22 "gcc-$TRIPLET" libc6-dev-arm64-cross qemu-user mmdebstrap make pkg-config)
BUILD=build/arm64
RELEASE=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
PACKAGES=$(sed -n 's/^build //p' tests/tools/deps.sh | grep -oE '[^ ]+-dev\b' | tr '\n' ,)
PACKAGES+=libcmocka-dev
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-platforms
SYSROOT=$CACHE/arm64-$RELEASE
# The tests run as an ordinary user: root of a user namespace lacks the rights that they expect.
AS_USER=(unshare --map-user=1000 --map-group=1000)

install_tools() {
    local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=300)
    # shellcheck disable=SC2016  # the format is dpkg-query's own
    [ "$(dpkg-query -W -f '${db:Status-Status}\n' "${TOOLS[@]}" 2>/dev/null | grep -cx installed)" \
        -lt ${#TOOLS[@]} ] || return 0
    echo "arm64: installing ${TOOLS[*]}"
    [ "$(id -u)" -eq 0 ] || apt=(sudo "${apt[@]}")
    "${apt[@]}" update
    # qemu-user recommends a package that registers it with the host's binfmt_misc.
    "${apt[@]}" install --no-install-recommends "${TOOLS[@]}" >/dev/null
}

# The lines of a sources.list with the Debian mirrors that the host uses.
debian_sources() {
    # shellcheck disable=SC2016  # the format is apt-get's own
    apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Origin: Debian' \
        "Codename: $RELEASE" | sort -u
}

extract_sysroot() {
    [ "$(cat "$SYSROOT/packages" 2>/dev/null)" != "$PACKAGES" ] || return 0
    echo "arm64: extracting the libraries of Debian $RELEASE into $SYSROOT"
    rm -rf "$SYSROOT"
    mkdir -p "$CACHE"
    debian_sources | mmdebstrap --quiet --mode=chrootless --variant=extract --architectures=arm64 \
        --include="$PACKAGES" "$RELEASE" "$SYSROOT" -
    echo "$PACKAGES" >"$SYSROOT/packages"
}

# qemu-user has no seccomp, and without it no video is parsed. This libseccomp accepts every filter
# and loads none, so that the parser's tests run. The programs are linked with the real library, and
# the tests of the filter itself skip.
make_seccomp_stub() {
    mkdir -p "$BUILD/stubs/$TRIPLET"
    "$TRIPLET-gcc" -shared -fPIC -o "$BUILD/stubs/$TRIPLET/libseccomp.so.2" -xc - <<'C'
void *seccomp_init(void) { return ""; }
int seccomp_rule_add(void) { return 0; }
int seccomp_load(void) { return 0; }
C
}

# In private user and mount namespaces: lets arm64 programs start, also when a test starts them with
# an empty environment. Their libraries appear where Debian's multiarch would install them.
enable_emulation() {
    local binfmt=/proc/sys/fs/binfmt_misc layers=$PWD/$BUILD/stubs:/usr/lib:$SYSROOT/usr/lib
    local elf='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
    local mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'

    mount -t binfmt_misc none $binfmt || { echo "arm64: Linux 6.7 or later is needed" >&2; exit 1; }
    echo ":arm64:M::$elf:$mask:$(command -v qemu-aarch64):P" >$binfmt/register
    [ -L "$SYSROOT/lib" ] || [ ! -d "$SYSROOT/lib" ] || layers+=:$SYSROOT/lib
    mount -t overlay -o "ro,lowerdir=$layers" none /usr/lib
}

cross_make() {
    PKG_CONFIG_SYSROOT_DIR=$SYSROOT PKG_CONFIG_PATH='' \
        PKG_CONFIG_LIBDIR=$SYSROOT/usr/lib/$TRIPLET/pkgconfig:$SYSROOT/usr/share/pkgconfig \
        make --no-print-directory BUILD=$BUILD \
        VARIANT=release CC="$(command -v ccache) clang-22 -w --target=$TRIPLET --gcc-toolchain=/usr --sysroot=$SYSROOT" \
        AR=$TRIPLET-ar CFLAGS=-g0 CPPFLAGS=-DVS_TESTS_EMULATED LDFLAGS="-B$BUILD/stubs" "$@"
}

# The test programs that this qemu-user cannot run. A line: program, then the reason.
unsupported_tests() {
    local version name
    echo "unit/common/os/test_child qemu-user hides a failed exec from posix_spawn"
    echo "unit/node/disk/test_hold qemu-user has no preadv2"
    echo "unit/fs/web/test_task qemu-user has no NETLINK_SOCK_DIAG"
    echo "unit/fs/mount/inode/test_caller qemu-user installs handlers for all terminating signals"
    printf 'unit/common/http/%s qemu-user truncates TCP_INFO\n' test_conns test_linger
    version=$(qemu-aarch64 --version | awk 'NR == 1 { print $3 }')
    dpkg --compare-versions "$version" lt 9.2 || return 0
    for name in fuzz/fuzz_requests unit/fs/web/test_{file,frame,handles,list,status,upload,view}; do
        echo "$name qemu-user $version has no openat2"
    done
}

run_tests() {
    local program reason programs=() unsupported
    unsupported=$(unsupported_tests)
    cross_make test-unit RUN_TESTS="printf '%s\\n' >$BUILD/programs"
    while read -r program; do
        reason=$(sed -n "s|^${program#*/tests/} ||p" <<<"$unsupported")
        if [ -n "$reason" ]; then
            echo "not run: ${program#*/tests/}: $reason"
        else
            programs+=("$program")
        fi
    done <$BUILD/programs
    # Native runs cover 4 KiB pages. With 64 KiB, qemu 7.2 crashes while it loads libraries.
    export QEMU_CPU=${QEMU_CPU:-neoverse-n1} QEMU_PAGESIZE=${QEMU_PAGESIZE:-16384}
    ulimit -c 0 # qemu writes its own core file for each test that expects an abort
    LIMIT_FACTOR=${LIMIT_FACTOR:-4} "${AS_USER[@]}" tests/run.sh $BUILD "${programs[@]}"
}

if [ "${1:-}" != --in-namespaces ]; then
    install_tools
    extract_sysroot
    make_seccomp_stub
    # The Makefile links tests with lld if it is installed; a cross compiler does not search PATH.
    ! command -v ld.lld >/dev/null || ln -sf "$(command -v ld.lld)" "$BUILD/stubs/ld.lld"
    exec unshare --map-root-user --mount tests/platforms/arm64.sh --in-namespaces
fi

enable_emulation
cross_make all
run_tests

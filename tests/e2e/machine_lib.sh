# shellcheck shell=bash
# For cases that need a kernel of their own: a small machine (user-mode Linux) that sees the files of the real one and
# cannot change them. Its network does not leave it. A case sources this file instead of lib.sh.
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$ROOT/tests/e2e/machine_root.sh"
need_root "the machine reads files as who started it"
case ${VARIANT:-release} in asan | tsan) skip "the machine has no room for the memory maps of sanitizers" ;; esac
command -v modprobe >/dev/null || skip "modprobe is missing (package kmod)"

# machine_boot INIT [KERNEL_ARGUMENT...]: becomes the machine, with its console on standard output.
# tests/platforms/kernel.sh replaces these two functions with those for QEMU.
machine_boot() {
    gcc -std=gnu23 -D_GNU_SOURCE -shared -fPIC -o "$CASE_DIR/xstate.so" "$ROOT/tests/e2e/uml_xstate.c"
    LD_PRELOAD=$CASE_DIR/xstate.so exec setsid linux.uml mem=768M uml_dir="$WORK" quiet selinux=0 con=null con0=null,fd:1 \
        root=/dev/root rootfstype=hostfs rootflags=/ ro init="$1" "${@:2}"
}
machine_modules() {
    realpath "$(dirname "$(command -v linux.uml)")/../lib/uml/modules"
}
[ -n "${MACHINE_IS_QEMU:-}" ] || command -v linux.uml >/dev/null || skip "linux.uml is missing (package user-mode-linux)"

machine=
at_exit() {
    [ -n "$machine" ] || return
    kill -KILL -- "-$machine" # with the processes in it
    wait "$machine" 2>/dev/null
}

# machine_run SCRIPT [ARGUMENT...]: runs that script of tests/e2e in the machine (see machine.sh), where $WORK has the
# same name and content as here. The arguments are for the machine's kernel; it gives VARIABLE=VALUE to the script.
machine_run() {
    local script=$1
    shift
    cp "$ROOT/tests/e2e/"{machine.sh,machine_root.sh,"$script"} "$WORK"
    mkdir "$WORK/root"
    (cd "$WORK/root" && make_root) # here, because a program takes a tenth of a second to start there
    # What the kernel does not know on its command line becomes the environment of its first program.
    machine_boot "$WORK/machine.sh" "$@" SCRIPT="$WORK/$script" WORK="$WORK" VSTACKFS="$VSTACKFS" \
        MODULES="$(machine_modules)" PATIENCE_S="$PATIENCE_S" PATH="$PATH" </dev/null >"$WORK/console" 2>&1 &
    machine=$!
    wait "$machine" || :
    machine=
    [ -n "${MACHINE_IS_QEMU:-}" ] || grep -q 'the machine runs' "$WORK/console" ||
        skip "user-mode Linux does not start here: $(tail -n 1 "$WORK/console")"
    grep -q 'all is well' "$WORK/console" || fail "the machine ended early: $(tail -n 40 "$WORK/console")"
}

# machine_check_kernel SERIES: runs kernel_machine.sh, whose kernel must be of that series, such as 6.1.
machine_check_kernel() {
    mkdir -p "$WORK/tests/e2e"
    cp "$ROOT/tests/e2e/"{lib.sh,restart_lib.sh,dead_mount_lib.sh,restart.py,timing.py} "$WORK/tests/e2e"
    cp "$(make_video mkv small)" "$WORK/video.mkv"
    make_bytes "$WORK/bytes" $((CHUNK + MIB))
    . "$ROOT/tests/e2e/restart_lib.sh"
    with_faults cp "$CASE_DIR/faults.so" "$WORK"
    machine_run kernel_machine.sh SERIES="$1" LIMIT_FACTOR="${LIMIT_FACTOR:-1}"
    grep -a -e '-- ' "$WORK/console"
}

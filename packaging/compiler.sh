#!/bin/sh
# V-Stack is written in C23, and needs GCC 16; clang 22 does for fuzzing and coverage. Debian 12 and 13 have older compilers.
#
#   compiler.sh check COMPILER...   fails, with a message, if it is too old
#   compiler.sh lend ROOT           makes this machine's gcc that of a Debian root. It must have a prefix of its own.
set -eu

check() {
    "$@" -E -x c - >/dev/null 2>&1 <<'C' && return
#if defined __clang__ ? __clang_major__ < 22 : __GNUC__ < 16
#error
#endif
C
    echo "V-Stack needs GCC 16 or later, which \"$*\" is not. Put it into PATH, or name it: make CC=gcc-16" >&2
    return 1
}

lend() {
    check gcc
    # The directory is PREFIX/lib/gcc/TARGET/VERSION/include.
    prefix=$(realpath "$(gcc -print-file-name=include)/../../../../..")
    case $prefix in /usr | /usr/local)
        echo "GCC is installed in $prefix, so it cannot be copied into another root; see HACKING.md, \"Building\"." >&2
        return 1
        ;;
    esac
    mkdir -p "$1$prefix" "$1/usr/local/bin"
    cp -au "$prefix/." "$1$prefix"
    for name in gcc cc; do
        printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$prefix/bin/$(gcc -dumpmachine)-gcc" >"$1/usr/local/bin/$name"
        chmod 755 "$1/usr/local/bin/$name"
    done
}

case ${1:-} in
check | lend) "$@" ;;
*)
    echo "usage: $0 check COMPILER... | lend ROOT" >&2
    exit 2
    ;;
esac

#!/usr/bin/env bash
# The build names libraries that are too old, and loading FFmpeg prints nothing where memory cannot be locked.
. "$(dirname "$0")/../lib.sh"

mkdir "$WORK/pc"
for library in fuse3:3.10.5 libcurl:7.81.0 libavformat:58.76.100; do # those of Ubuntu 22.04
    printf 'Name: old\nDescription: old\nVersion: %s\n' "${library#*:}" >"$WORK/pc/${library%:*}.pc"
done
refute env -u VARIANT MAKEFLAGS= PKG_CONFIG_PATH="$WORK/pc" make -C "$ROOT" BUILD="$WORK/build" "$WORK/build/flags"
equal "libraries that are named" "$(sed -n 's/ is too old.*//p' "$CASE_DIR/said" | xargs)" "libfuse libcurl FFmpeg"

vs_mount
without_locking=(prlimit --memlock=0)
[ "$(id -u)" -ne 0 ] || without_locking+=(setpriv --bounding-set -ipc_lock)
"${without_locking[@]}" "$VSTACKFS" doctor --mount "$MNT" >"$WORK/doctor" 2>&1 || : # Other findings depend on the machine.
finds '^ok  *libraries' <"$WORK/doctor" || fail "doctor loaded no libraries: $(cat "$WORK/doctor")"
refute grep "insecure memory" "$WORK/doctor"

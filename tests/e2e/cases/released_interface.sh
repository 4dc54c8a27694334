#!/usr/bin/env bash
# Commands, flags, mount options, routes, JSON fields, attributes and exit codes of each release
# (tests/released/*/interface.md) are still there and mean the same.
. "$(dirname "$0")/../cluster_lib.sh"
need_root "a mount for others, and disks of its own"

code() {
    local rc=0
    timeout "$PATIENCE_S" "$@" >"$CASE_DIR/out" 2>>"$CASE_DIR/vstackfs.err" </dev/null || rc=$?
    echo "$rc"
}
http() {
    curl -s -m "$PATIENCE_S" -o "$CASE_DIR/out" -w '%{http_code}\n' "$@"
}
has() {
    "$ROOT/tests/e2e/has.py" "$@"
}
eventually() {
    local deadline=$((SECONDS + PATIENCE_S))
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || { echo "waited in vain for: $*"; return 1; }
        sleep 0.05
    done
}
export -f code http has eventually process_gone
export ROOT MNT WORK PATIENCE_S DATA
PATH=$BUILD:$PATH

cp "$(make_video mkv small)" "$WORK/film.mkv"
cd "$WORK" || exit
for list in "$ROOT"/tests/released/*/interface.md; do
    for part in mount cluster daemons; do
        DATA=$CASE_DIR/$part
        python3 "$ROOT/tests/e2e/doc_console.py" "$list" "$part"
    done
    rm -rf "${WORK:?}"/* "$CASE_DIR"/{mount,cluster}
done

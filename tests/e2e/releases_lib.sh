# shellcheck shell=bash
# Earlier releases for the upgrade tests. Each is built from the git history once, into ~/.cache/vstack-releases.
#
#   . "$(dirname "$0")/../releases_lib.sh"
#   use_release COMMIT     sets OLD to the directory of its programs; NEW is that of this build
. "$(dirname "${BASH_SOURCE[0]}")/upgrade_lib.sh"

CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-releases
NEW=$BUILD OLD=$BUILD

build_release() {
    local tree=$WORK/source
    [ ! -x "$CACHE/$1/vstackfs" ] || return 0
    git -C "$ROOT" cat-file -e "$1^{commit}" 2>/dev/null || skip "needs the git history with commit $1"
    mkdir -p "$tree" "$CACHE/$1"
    git -C "$ROOT" archive "$1" | tar -x -C "$tree"
    env -u BUILD -u VARIANT MAKEFLAGS= make -C "$tree" -j"$(nproc)" CFLAGS='-O0 -g0 -w -fzero-init-padding-bits=all' \
        >"$CASE_DIR/make.log" 2>&1 ||
        fail "make of $1: $(tail -n 5 "$CASE_DIR/make.log")"
    cp "$tree"/build/release/{vstack-meta,vstack-node} "$CACHE/$1"
    mv "$tree/build/release/vstackfs" "$CACHE/$1"
    rm -r "$tree"
}

our_pids() {
    pids_of "$NEW/vstackfs" "$OLD/vstackfs"
}

our_node_pids() {
    pids_of "$NEW/vstack-node" "$OLD/vstack-node"
    pids_of "$NEW/vstack-meta" "$OLD/vstack-meta"
}

use_release() {
    local lock
    mkdir -p "$CACHE"
    exec {lock}>"$CACHE/$1.lock"
    flock "$lock" # Another test may be building it.
    build_release "$1"
    exec {lock}>&-
    OLD=$CACHE/$1
}

#!/usr/bin/env bash
# Makes journal.tar.xz for tests/e2e/cases/released_journal.sh: a node with a checkpoint of the fragments
# 1 to 5600, and a journal in which 1 and 2 are deleted and 6000 is added. Each payload is "x".
#
#   tests/released/make_journal.sh PROGRAMS NAME     (as for make.sh)
export BUILD=$1 CASE_DIR=${TMPDIR:-/var/tmp}/vstack-released
OUT=$(realpath "$(dirname "$0")")/$2
. "$(dirname "$0")/../e2e/node_lib.sh"

printf x >"$WORK/x"
node_start
for n in $(seq 5600); do
    printf 'upload-file = "%s"\nurl = "%s/chunk/%032x.0.1"\n' "$WORK/x" "$DAEMON_URL" "$n"
done | curl -fsS -H "X-Vstack-SHA256: $(sha256_of "$WORK/x")" -K - >/dev/null
daemon_stop
node_start
equal "delete" "$(node_delete "$(node_key 1)")$(node_delete "$(node_key 2)")" 204204
daemon_stop
node_start
equal "put" "$(node_put "$(node_key 6000)" "$WORK/x")" 201
daemon_stop
mkdir -p "$OUT"
tar -C "$CASE_DIR" --owner=0 --group=0 -c node | python3 -c \
    'import lzma, sys; sys.stdout.buffer.write(lzma.compress(sys.stdin.buffer.read()))' >"$OUT/journal.tar.xz"

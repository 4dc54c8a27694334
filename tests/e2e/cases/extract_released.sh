#!/usr/bin/env bash
# vstack-extract on the nodes of all released samples: it gives the files of the sample's manifest, or says what it cannot. Once
# this version has mounted a sample, it gives the whole tree.
. "$(dirname "$0")/../lib.sh"
need_root "the released trees have files of other owners"

(umask 077 && echo 'correct horse battery' >"$WORK/key")
extract() { # DIRECTORY: prints the exit status
    rm -rf "$WORK/out"
    "$ROOT/node/directory/vstack-extract.py" --key-file "$WORK/key" --to "$WORK/out" "$1" 2>"$WORK/said" && echo 0 || echo $?
    cat "$WORK/said" >&2
}
sums() { (cd "$1" && find . -path ./inbox -prune -o -type f -print0 | sort -z | xargs -0 -r sha256sum); }

for sample in "$ROOT"/tests/released/*/*.tar.xz; do
    echo "== $sample"
    mkdir "$WORK/sample"
    python3 -c 'import sys, tarfile; tarfile.open(sys.argv[1]).extractall(sys.argv[2])' "$sample" "$WORK/sample"
    kind=$(basename "$sample" .tar.xz)
    DATA=$WORK/sample/$kind
    for node in $(find "$WORK/sample" -name '*.jnl' -printf '%h\n' | sort -u); do python3 "$ROOT/tests/e2e/extract_format.py" index "$node"; done
    if [ ! -d "$DATA/nodes" ]; then # one node, without a library
        rm -r "$WORK/sample"
        continue
    fi
    status=$(extract "$DATA/nodes")
    [ "$status" = 0 ] || finds -E 'the names are those of|no complete list of names|newer than the names' "$WORK/said"
    refute finds Traceback "$WORK/said"
    [ "$kind" != effects ] || equal "the exit status" "$status" 0
    if [[ $kind =~ ^(data|cluster|encrypted|effects)$ ]]; then
        # Each file that it gives, named or not, has bytes that the library had. What the kill cut off is not in the manifest.
        sums "$WORK/out" | grep -Ev '(flushed in|copied into)' | cut -d ' ' -f 1 | sort -u >"$WORK/extracted"
        [ "$status" != 0 ] || diff <(grep -E '^\\?[0-9a-f]{64} ' "${sample%.tar.xz}.manifest" | cut -d ' ' -f 1 | sort -u) "$WORK/extracted"
        at_least "the files" "$(grep -cFf "$WORK/extracted" "${sample%.tar.xz}.manifest")" 2
    fi
    if [[ $kind =~ ^(data|encrypted|trash|crc64|guard)$ ]]; then
        options=()
        [ "$kind" != encrypted ] || options=(--key-file "$WORK/key")
        vs_mount "${options[@]}"
        mkdir "$MNT/new"
        vs_remount "${options[@]}" # It has published what was in the inbox.
        sums "$MNT" >"$WORK/sums"
        vs_umount
        equal "the exit status after a mount" "$(extract "$DATA/nodes")" 0
        sums "$WORK/out" | diff "$WORK/sums" -
    fi
    rm -r "$WORK/sample"
done

#!/usr/bin/env bash
# Breaks each invariant of docs/internals/FENCE.md in a copy of the source. A test that passes without the mutant must fail with it.
#   MUTANTS="check witness" bash tests/e2e/long/fence_mutants.sh
# limit: 3600
. "$(dirname "$0")/../lib.sh"

TREE=$WORK/source

in_tree() {
    (cd "$TREE" && env -u BUILD -u VARIANT -u CASE_DIR -u VSTACKFS -u WERROR MAKEFLAGS= VIDEOS="$VIDEOS" "$@")
}

# passes TEST: a unit test program, or a case.
passes() {
    if [[ $1 == test_* ]]; then
        in_tree make unit T="$1"
    else
        in_tree bash "tests/e2e/cases/$1.sh"
    fi &>"$WORK/test.log"
}

build() {
    in_tree make -j"$(nproc)" &>"$WORK/make.log" || fail "make: $(tail -n 5 "$WORK/make.log")"
}

# mutant NAME FILE TEXT REPLACEMENT TEST
mutant() {
    local name=$1 file=$TREE/$2 original
    [[ " ${MUTANTS:-$name} " == *" $name "* ]] || return 0
    build
    passes "$5" || fail "$5 fails without a mutant: $(tail -n 5 "$WORK/test.log")"
    original=$(cat "$file")
    [[ $original == *"$3"* ]] || fail "$2 does not contain: $3"
    printf '%s\n' "${original/"$3"/"$4"}" >"$file"
    build
    ! passes "$5" || fail "$5 does not notice the mutant $name"
    printf "%s: %s: " "$name" "$5"
    grep -m 1 FAILED "$WORK/test.log" || fail "$5 did not run: $(tail -n 5 "$WORK/test.log")"
    printf '%s\n' "$original" >"$file"
}

mkdir "$TREE"
tar -C "$ROOT" --exclude=./build --exclude=./.git -cf - . | tar -C "$TREE" -xf -

# 1. No node has an id that is ahead.
mutant check meta/model/fence_state.c 'highest_seq < fence_limit(s)' 'highest_seq < fence_limit(s) + 1000' old_metadata
mutant raise meta/model/fence_state.c 'target = seq_bound + FENCE_BLOCK;' '(void)target;' drill_takeover
mutant inodes meta/names/rule_fence.c 'at_least(state->next_ino, first + NS_INO_FIRST)' 'state->next_ino' drill_takeover

# 2. Every change puts an id on the nodes that was reserved after it.
mutant log fs/mount/metadata_log/meta_tail.c 'upload_session_set_single_ids(next);' '' old_metadata

# 3. Nothing is written or deleted before the check, and rejected metadata reserves nothing.
mutant gate meta/fence/id_fence.c 'if (!id_fence_is_checked(store, &health))' 'if (false)' test_id_fence
mutant reserve meta/names/apply.c 'else if (fence_forbids(tx, e))' 'else if (false)' test_id_fence
mutant witness meta/fence/id_fence_round.c 'has_snapshot = r == 0;' '' old_metadata
mutant drill fs/mount/metadata_log/meta_copy.c 't->is_ours && id_fence_is_open(m->fs->fence)' 't->is_ours' drill_takeover

# 4. Only gc --yes deletes a fragment without a register, and a deletion hold keeps all.
mutant audit meta/gc/audit.c '!= -ENOENT || !a->is_forced' '!= -ENOENT' test_audit
mutant hold meta/inventory/step.c 'return held > 0 ? -EBUSY : held;' 'return 0;' test_heal_hold

#!/usr/bin/env bash
# Each program and each command says what it is and how it is used: on standard output, exit code 0.
. "$(dirname "$0")/../lib.sh"

# says PATTERN PROGRAM ARGUMENT...
says() {
    local pattern=$1 said
    shift
    said=$(timeout "$PATIENCE_S" "$@" 2>"$WORK/err" </dev/null) || fail "$*: exit code $?"
    grep -Eq -- "$pattern" <<<"$said" || fail "$*: said '$said', expected $pattern"
    equal "standard error of $*" "$(cat "$WORK/err")" ""
}

versions=()
for program in vstackfs vstack-node vstack-meta; do
    path=$(dirname "$VSTACKFS")/$program
    says "^$program [0-9]+\.[0-9]+\.[0-9]+\+[0-9A-Za-z.]+\$" "$path" --version
    versions+=("$("$path" --version | cut -d ' ' -f 2)")
    for flag in --help -h; do
        says "$program .*(--data|MOUNTPOINT)" "$path" "$flag"
    done
done
equal "versions" "$(printf '%s\n' "${versions[@]}" | sort -u | wc -l)" 1
says '^vstackfs ' "$VSTACKFS" -f --version "$MNT"

# The commit comes from git in a checkout, and from `git archive` in a tarball.
tree=$WORK/tree
mkdir -p "$tree/packaging" "$WORK/tarball"
cp "$ROOT/.gitattributes" "$tree"
# This source tree may itself come from a tarball.
sed "s/^archived=.*/archived='\$Format:%H %ct\$'/" "$ROOT/packaging/commit.sh" >"$tree/packaging/commit.sh"
commit_of() { VSTACK_COMMIT='' sh "$1/packaging/commit.sh"; }
equal "commit of a plain copy" "$(commit_of "$tree")" unknown
equal "time of a plain copy" "$(SOURCE_DATE_EPOCH=86400 sh "$tree/packaging/commit.sh" --time)" 19700102000000
equal "commit by variable" "$(VSTACK_COMMIT='deb12 "u1"' sh "$tree/packaging/commit.sh")" deb12..u1.
in_tree() { GIT_CONFIG_GLOBAL=/dev/null git -C "$tree" -c user.name=test -c user.email=test@localhost "$@"; }
in_tree init -q
in_tree add .
GIT_COMMITTER_DATE=2030-02-03T04:05:06+01:00 in_tree commit -q -m first
commit=$(in_tree rev-parse --short=7 HEAD)
equal "commit of a checkout" "$(commit_of "$tree")" "$commit"
in_tree archive HEAD | tar -x -C "$WORK/tarball"
equal "commit of a tarball" "$(commit_of "$WORK/tarball")" "$commit"
for source in "$tree" "$WORK/tarball"; do
    equal "time of the commit in $source" "$(sh "$source/packaging/commit.sh" --time)" 20300203030506
done
echo >>"$tree/.gitattributes"
equal "commit of a changed checkout" "$(commit_of "$tree")" "$commit.dirty"

first_group=$("$VSTACKFS" help | awk -v RS= '/^[A-Z][a-z ]*:\n/ && !seen++')
equal "the first group of the overview" "${first_group%%:*}, $(grep -c '^  [a-z]' <<<"$first_group")" "Common commands, 10"

# Every command of the table.
commands=$("$VSTACKFS" --complete help)
at_least "commands" "$(wc -w <<<"$commands")" 10
for command in $commands; do
    for flag in --help -h; do
        says "^vstackfs $command" "$VSTACKFS" "$command" "$flag"
    done
done

# shellcheck shell=bash
# For the cases of vstackfs recover, which searches the mounted file systems. Only the case's own are visible.
#
#   . "$(dirname "$0")/../recover_lib.sh"
#   recover [ARGUMENT...]             its report is then in $REPORT, and `reports FILTER VALUE` checks it
#   recover_refused PATTERN [ARGUMENT...]   exit code 1 with this message, and no file has changed
#   on_terminal ANSWER COMMAND...     types ANSWER at the question, and prints the screen
#   mount_as_advised                  runs the command that the report names
#   recover_merges [ARGUMENT...]      `recover --yes` merges, and has nothing to do a second time
. "$(dirname "${BASH_SOURCE[0]}")/doc_lib.sh"
export VSTACK_CONFIG_DIR=$WORK/etc
REPORT=$WORK/report.json
mkdir -p "$MNT" "$VSTACK_CONFIG_DIR"

recover() {
    vs recover --json "$@" >"$REPORT" </dev/null || fail "recover $*: $(cat "$REPORT")"
}

reports() {
    equal "$1" "$(jq -r "$1" "$REPORT")" "$2"
}

# Every file of the libraries, with its size and time of change.
all_files() {
    find /mnt /srv /var/lib -type f -printf '%p %s %C@\n' | sort
}

recover_refused() {
    local before
    before=$(all_files | grep -v '/lock ' || :)
    vs_refused "$1" recover "${@:2}"
    equal "the files" "$(all_files | grep -v '/lock ' || :)" "$before"
}

on_terminal() {
    timeout "$PATIENCE_S" script -qec "$(printf '%q ' "${@:2}")" /dev/null <<<"$1"
}

mount_as_advised() {
    timeout "$PATIENCE_S" bash -c "$(jq -r .next "$REPORT")" >>"$CASE_DIR/vstackfs.out" </dev/null
    is_mounted
}

recover_merges() {
    recover --yes "$@"
    reports .action merge
    recover --yes "$@"
    reports .action none
}

settle_and_unmount() {
    await "$PATIENCE_S" nodes_have_all_metadata
    vs_umount
}

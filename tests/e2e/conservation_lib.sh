# shellcheck shell=bash
# The conservation test (tests/conservation/main.py). Source it after lib.sh.
#
#   conservation_test PROGRAMS OPTION...    runs it on the programs in that directory
#   year_test PROGRAMS OPTION... SEED...    the same for the year test (tests/year/main.py), which shares its sandbox
need_root "the conservation test creates namespaces and mounts loop devices"

conservation_test() {
    PYTHONPATH=$ROOT/tests/system TMPDIR=$WORK \
        "$ROOT/tests/conservation/main.py" "$1" "$(make_video mkv small)" --patience "$PATIENCE_S" "${@:2}"
}

year_test() {
    PYTHONPATH=$ROOT/tests/system:$ROOT/tests/conservation TMPDIR=$WORK \
        "$ROOT/tests/year/main.py" --patience "$PATIENCE_S" "$@"
}

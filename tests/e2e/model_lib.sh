# shellcheck shell=bash
# The model test of the whole system (tests/system/main.py). Source it after lib.sh.
#
#   model_test OPTION...    runs it with its own mounts and loopback interface
need_root "the model test mounts loop devices"

# A seed takes two to three times as long under a sanitizer, so the cases run only their first seeds there.
is_sanitized() {
    [[ $BUILD == */asan || $BUILD == */tsan ]]
}

model_test() {
    # shellcheck disable=SC2016  # for that shell
    unshare --mount --net sh -c 'ip link set lo up && exec "$@"' - \
        "$ROOT/tests/system/main.py" "$BUILD" "$(make_video mkv small)" --directory "$WORK" --patience "$PATIENCE_S" "$@"
}

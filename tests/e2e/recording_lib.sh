# shellcheck shell=bash
# Writers that keep their file open, for the cases about recordings. Source it after lib.sh or cluster_lib.sh.
#
#   record FILE SOURCE BYTES [append|patch]   writes so many bytes without fsync, and returns; the writer stays
#   end_recorders                             lets all writers close their files, and waits for them
#   committed FILE BYTES                      waits until a crash would leave that size
#   is_interrupted MOUNT NAME                 the inbox holds the file back

recorders=()

# A shell cannot do this: each command closes its copy of the descriptor, which commits the file.
record() {
    local written=$CASE_DIR/written.${#recorders[@]}.$RANDOM
    python3 - "$@" >"$written" <<'PY' &
import os, signal, sys
path, source, size, how = (sys.argv[1:] + [""])[:4]
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
data = open(source, "rb").read(int(size))
fd = os.open(path, os.O_WRONLY | os.O_CREAT | (os.O_APPEND if how == "append" else os.O_TRUNC), 0o644)
start = os.write(fd, bytes(100)) if how == "patch" else os.fstat(fd).st_size
for at in range(start, len(data), 1 << 18):
    if how == "patch":
        os.pwrite(fd, data[:100], 0)
    os.write(fd, data[at:at + (1 << 18)])
print("written", flush=True)
signal.sigwait([signal.SIGTERM])
PY
    recorders+=($!)
    await "$PATIENCE_S" test -s "$written"
}

end_recorders() {
    [ ${#recorders[@]} -eq 0 ] || { kill "${recorders[@]}" && wait "${recorders[@]}"; }
    recorders=()
}

# The cleanup of lib.sh unmounts, which an open file would prevent. It takes the result of the case from $?.
exit_with_recorders() {
    local code=$?
    trap - ERR
    set +e
    end_recorders
    (exit $code)
    on_exit
}
trap exit_with_recorders EXIT

has_committed_size() {
    [ "$(vs_info "$1" .size)" = "$2" ]
}

committed() {
    await "$PATIENCE_S" has_committed_size "$1" "$2"
}

is_interrupted() {
    equal "state of $2" "$(vs inbox ls --json --mount "$1" | jq -r ".files[] | select(.name == \"$2\") | .state")" interrupted
    absent "$1/$2"
}

# holds_start FILE SOURCE BYTES: the file is exactly the first bytes of SOURCE.
holds_start() {
    cmp "$1" <(head -c "$3" "$2") || fail "$1 is not the first $3 bytes of $2"
}

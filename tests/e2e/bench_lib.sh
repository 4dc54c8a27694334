# shellcheck shell=bash
# For cases that run `vstackfs bench`. Source it in place of cluster_lib.sh.
#
# As root the benchmark syncs every file system and drops the caches of the whole machine. That would wake the sleeping
# disks and empty the dentry cache of a case that runs at the same time, so it is allowed only in `make test-timing`,
# where cases run one at a time. Elsewhere the benchmark works as it does for other users.
if [ -z "${VS_TIMING:-}" ] && [ -w /proc/sys/vm/drop_caches ]; then
    # shellcheck disable=SC2016  # for the inner shell
    exec unshare --mount sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' /proc/sys/vm/drop_caches "$BASH" "$0"
fi
. "$(dirname "${BASH_SOURCE[0]}")/cluster_lib.sh"

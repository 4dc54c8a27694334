#!/bin/sh
# Run as root by the systemd units of V-Stack.
#
#   unit-helper prepare UNIT OWNER DATA [OPTION...]   before each start
#   unit-helper started UNIT DATA                     after each successful start
#   unit-helper disk UUID                             by udev, for each file system that appears
#
# The paths of a unit are in its settings, where RequiresMountsFor= cannot see them, so `prepare` waits for their mount
# units. `started` records DATA on the system disk. From then on `prepare` sets EXISTING=--existing for the unit, so
# that an empty mount point never becomes a new library, node or replica. A mount gets it for any DATA, because its
# settings may have been reset or mistyped.
set -eu

action=$1 unit=$2
record=/var/lib/vstack-units/$unit
settings="/etc/vstack/mount.conf"
environment=/run/vstack-units/$unit
options='' newline='
'

# mount_units PATH: print the mount units that systemd knows for PATH and its parents.
mount_units() {
    case $1 in /*) ;; *) return 0 ;; esac # a bucket
    path=$(realpath -m -- "$1")
    while [ "$path" != / ]; do
        name=$(systemd-escape --path --suffix=mount -- "$path" 2>/dev/null) || name=
        [ -z "$name" ] || [ "$(systemctl show -P LoadState -- "$name")" != loaded ] || printf '%s\n' "$name"
        path=$(dirname -- "$path")
    done
}

# refuse REASON: fail, after which systemd tries again. The receivers of a mount get an alert.
refuse() {
    printf '%s\n' "$1" >&2
    if [ "$unit" = vstackfs.service ]; then
        set -f
        IFS=$newline
        # shellcheck disable=SC2086  # one option per line
        PATH="@BIN@:$PATH" vstackfs --not-started "$1" $options --data "$data" "${MOUNTPOINT:-}" || :
    fi
    exit 1
}

# require_disk PATH: mount the disks of PATH, or refuse.
require_disk() {
    for name in $(mount_units "$1"); do
        systemctl -q is-active -- "$name" || systemctl start -- "$name" ||
            refuse "the disk of $1 is not mounted; see: systemctl status '$name'"
    done
}

# await_disk PATH: wait only while systemd is mounting its disks. A dead disk must not keep the library offline, and
# the mount uses a disk that arrives later.
await_disk() {
    for name in $(mount_units "$1"); do
        [ -z "$(systemctl show -P Job -- "$name")" ] || systemctl start -- "$name" || :
    done
}

was_started() {
    grep -qsxF -- "$data" "$record"
}

is_empty() {
    [ -z "$(find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit 2>/dev/null)" ]
}

# would_be_second_library OPTION...: the unit is a mount with its own metadata, and has run with another DATA.
would_be_second_library() {
    case $unit in vstack-node@* | vstack-meta@*) return 1 ;; esac
    for option; do
        case $option in --cluster=*) return 1 ;; esac
    done
    [ -s "$record" ] && ! was_started
}

# The file `setup` marks a first start that has not finished (fs/mount/start/dir.h).
has_library() {
    [ ! -e "$data/setup" ] && { [ -e "$data/meta" ] || [ -e "$data/staging" ]; }
}

# A mistake in the settings is reported at each start, but only keeps a new library from being created.
check_settings() {
    case $unit in
    vstack-node@* | vstack-meta@*)
        name=${unit#vstack-} id=${unit#*@}
        PATH="@BIN@:$PATH" vstackfs --check-settings "${settings%/*}/${name%%@*}-${id%.service}.conf" || :
        ;;
    esac
    [ "$unit" = vstackfs.service ] || return 0
    PATH="@BIN@:$PATH" vstackfs --check-settings "$settings" || has_library ||
        refuse "no library was created; correct the mistakes in $settings, which \`vstackfs doctor\` lists"
}

# The disks of an existing library need not be in its options (fs/mount/start/known_mounts.h).
await_recorded_disks() {
    [ "$owner" = root ] && [ -f "$data/mount-points" ] || return 0
    while IFS= read -r mount_point || [ -n "$mount_point" ]; do
        await_disk "$mount_point" </dev/null
    done <"$data/mount-points"
}

prepare() {
    require_disk "$data"
    check_settings
    await_recorded_disks
    for_disk=require_disk existing=''
    if would_be_second_library "$@" && is_empty "$data"; then
        refuse "$data holds no library, and $unit has mounted the one in $(tail -n 1 "$record") before; correct DATA in its settings. For a new, empty library instead, delete $record"
    fi
    if was_started || would_be_second_library "$@"; then
        for_disk=await_disk existing=--existing
    fi
    flag=$existing
    for option; do
        case $option in
        --existing) flag= ;; # The daemons refuse an option that is given twice.
        --disk=*) $for_disk "${option#*=}" ;;
        --cache-dir=*) await_disk "${option#*=}" ;;
        esac
    done
    mkdir -p "${environment%/*}"
    echo "EXISTING=$flag" >"$environment"
    case $data in /*) ;; *) return 0 ;; esac
    if [ -n "$existing" ] && is_empty "$data"; then
        case $unit in
        vstack-node@*) remedy='vstackfs node replace' ;;
        *) remedy='vstackfs recover' ;;
        esac
        refuse "$data is empty, but $unit has used it before; mount its disk. If that is lost, run: $remedy"
    fi
    [ -n "$existing" ] || [ "$owner" = root ] || install -d -o "$owner" -g "$owner" -- "$data"
}

# mirrors_in_turn DEST: print the unit of each enabled mirror that takes turns there, and a blank. It mounts DEST itself.
mirrors_in_turn() {
    for timer in /etc/systemd/system/timers.target.wants/vstack-mirror@*.timer; do
        name=${timer##*@} name=${name%.timer}
        conf=${settings%/*}/mirror-$name.conf
        if grep -qsxF -- "DEST=$1" "$conf" && grep -q '^OPTIONS=.*--take-turns' "$conf"; then
            printf 'vstack-mirror@%s.service ' "$name"
        fi
    done
}

case $action in
prepare)
    owner=$3 data=$4
    shift 4
    if [ "$owner" = root ]; then
        # The mount's parser prints one option per line. The mount reports a mistake itself, and does not start.
        options=$(PATH="@BIN@:$PATH" vstackfs --print-options "$@" 2>/dev/null) || [ $? = 1 ]
        set --
        while IFS= read -r option; do
            set -- "$@" "$option"
        done <<END
$options
END
    fi
    prepare "$@"
    ;;
started)
    data=$3
    ! was_started || exit 0
    mkdir -p "${record%/*}"
    printf '%s\n' "$data" >>"$record"
    sync "$record" "${record%/*}"
    ;;
disk)
    # Only a line that names the library's unit is V-Stack's. findmnt escapes as \xNN, which the printf of coreutils decodes.
    grep -qsF -- "UUID=$2" /etc/fstab || exit 0
    target=$(findmnt --fstab -rnf -o TARGET -S "UUID=$2" -O x-systemd.before=vstackfs.service,nonoauto) || exit 0
    target=$(env printf '%b' "$target")
    units=$(mirrors_in_turn "$target")
    printf 'SYSTEMD_WANTS=%s\n' "${units:-$(systemd-escape --path --suffix=mount -- "$target")}"
    ;;
*)
    echo "usage: $0 prepare UNIT OWNER DATA [OPTION...] | started UNIT DATA | disk UUID" >&2
    exit 2
    ;;
esac

#!/usr/bin/env bash
# `make install` with a private prefix writes nothing outside it, and its units and programs use the settings there. /usr and
# /usr/local keep theirs in /etc/vstack. `make uninstall` removes everything except settings.
. "$(dirname "$0")/../lib.sh"
need_root "it makes the file systems read-only in a mount namespace"
unshare --mount true 2>"$CASE_DIR/said" || skip "no mount namespaces here: $(cat "$CASE_DIR/said")"

# The programs under test are installed as they are: -o keeps make from rebuilding them.
run_make=(env MAKEFLAGS= make -s -C "$ROOT" -o all "BUILD=$BUILD")
staged() { # install|uninstall DESTDIR PREFIX
    "$ROOT/packaging/install.sh" "$1" "$BUILD" "$2" "$3"
}
files_below() { # DIRECTORY
    (cd "$1" && find . ! -type d | sort)
}
# confined DIRECTORY COMMAND...: only DIRECTORY is writable, and /etc/vstack is empty or absent.
confined() {
    # shellcheck disable=SC2016  # for the shell inside
    unshare --mount --propagation private bash -ec '
        mount --bind "$0" "$0"
        [ ! -d /etc/vstack ] || mount -t tmpfs none /etc/vstack
        findmnt -nlo TARGET | sort -u | while IFS= read -r target; do
            [ "$target" = "$0" ] || mount -o remount,bind,ro "$target" 2>/dev/null || [ ! -w "$target" ]
        done
        [ ! -w /etc ] && [ ! -w /tmp ] && [ ! -w /var/lib ] || exit 99
        exec "$@"' "$@"
}

# ---- a private prefix ----
mkdir "$WORK/tools" "$WORK/home"
prefix="$WORK/home/r&d"
for tool in systemctl systemd-sysusers; do
    printf '#!/bin/sh\ntouch "%s"\n' "$WORK/home/$tool was run" >"$WORK/tools/$tool"
    chmod +x "$WORK/tools/$tool"
done
PATH=$WORK/tools:$PATH confined "$WORK/home" "${run_make[@]}" install "PREFIX=$prefix/" >"$WORK/said"
equal "entries beside the prefix" "$(ls -A "$WORK/home")" "r&d"
finds -F "The settings are in $prefix/etc/vstack." <"$WORK/said"
exists "$prefix/etc/vstack/mount.conf"
for unit in vstackfs:mount vstack-node@:node-%i vstack-meta@:meta-%i; do
    file=$prefix/lib/systemd/system/${unit%:*}.service
    finds -xF "EnvironmentFile=$prefix/etc/vstack/${unit#*:}.conf" <"$file"
    finds -F "ExecStart=$prefix/bin/${unit%%[@:]*} " <"$file"
    refute grep -E '[ =-]/etc/vstack' "$file"
done
confined "$prefix" "$prefix/bin/vstackfs" web-user add anna <<<'correct horse battery' >"$WORK/said"
finds anna <"$prefix/etc/vstack/web-users"
PATH=$WORK/tools:$PATH confined "$WORK/home" "${run_make[@]}" uninstall "PREFIX=$prefix" >"$WORK/said"
equal "files after uninstall" "$(files_below "$WORK/home" | xargs)" "./r&d/etc/vstack/mount.conf ./r&d/etc/vstack/web-users"

# A unit whose program is in a home directory can read it.
staged install "$WORK/staged" /home/anna/.local >"$WORK/said"
equal "staged files outside the prefix" "$(files_below "$WORK/staged" | sed '\|^\./home/anna/\.local/|d')" ""
finds -x ProtectHome=read-only <"$WORK/staged/home/anna/.local/lib/systemd/system/vstack-node@.service"

# ---- the prefixes of the system ----
for prefix in /usr /usr/local/; do
    place=$(mktemp -d -p "$WORK")
    staged install "$place" $prefix
    finds -x MOUNTPOINT=/mnt/videos <"$place/etc/vstack/mount.conf"
    finds -x EnvironmentFile=/etc/vstack/mount.conf <"$place$prefix/lib/systemd/system/vstackfs.service"
    finds -x ProtectHome=true <"$place$prefix/lib/systemd/system/vstack-node@.service"
    echo MOUNTPOINT=/videos >"$place/etc/vstack/mount.conf"
    staged install "$place" $prefix
    equal "settings after an upgrade" "$(cat "$place/etc/vstack/mount.conf")" MOUNTPOINT=/videos
    "$place$prefix/bin/vstackfs" --version >"$WORK/said"
    staged uninstall "$place" $prefix >"$WORK/said"
    equal "files after uninstall" "$(files_below "$place")" ./etc/vstack/mount.conf
done

# A program in /usr/local/bin reads /etc/vstack, even if /usr/local/etc/vstack exists.
mkdir -p "$WORK"/local/{bin,etc/vstack}
cp "$VSTACKFS" "$WORK/local/bin/vstackfs"
# shellcheck disable=SC2016  # for the shell inside
refute confined "$WORK/local" sh -c 'mount --bind "$0" /usr/local && /usr/local/bin/vstackfs web-user add anna' "$WORK/local" \
    <<<'correct horse battery'
finds -E ' /etc/vstack' <"$CASE_DIR/said"
absent "$WORK/local/etc/vstack/web-users"

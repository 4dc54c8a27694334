#!/usr/bin/env bash
# install.sh install|uninstall BUILD ROOT PREFIX: the programs, their man pages, docs, completions, units and
# settings below ROOT. Settings and videos are never replaced or removed.
#
# The prefixes /usr and /usr/local keep their settings in /etc/vstack. Any other prefix is private: its settings
# are in PREFIX/etc/vstack (fs/web/users.c follows the same rule), and nothing is written outside it.
set -euo pipefail

what=$1 build=$2 root=$3
here=$(dirname "$(realpath "$0")")
prefix=${4/#\~\//${HOME:-}/} # not every shell expands PREFIX=~/DIR
prefix=$(realpath -ms -- "${prefix:-/}")
prefix=${prefix%/}
share=$prefix/share
doc=$share/doc/vstack
case $prefix in
/usr | /usr/local) etc=/etc/vstack ;;
*) etc=$prefix/etc/vstack ;;
esac

# put MODE TARGET COMMAND...: install what COMMAND prints as TARGET, or remove TARGET.
put() {
    if [ "$what" = uninstall ]; then
        rm -f "$root$2"
    else
        "${@:3}" | install -D -m "$1" /dev/stdin "$root$2"
    fi
}

# configured FILE: print a file of this directory with the paths of this installation.
configured() {
    local text
    text=$(<"$here/$1")
    text=${text//\/etc\/vstack/"$etc"}
    text=${text//@BIN@/"$prefix/bin"}
    text=${text//@LIB@/"$prefix/lib/vstack"}
    case $prefix/ in
    /home/* | /root/*) text=${text//ProtectHome=true/ProtectHome=read-only} ;; # the unit must see its program
    esac
    printf '%s\n' "${text//@SHARE@/"$share"}"
}

for program in vstackfs vstack-meta vstack-node; do
    [ "$what" = uninstall ] || [ -x "$build/$program" ] || { echo "$build/$program is not built; run make" >&2; exit 1; }
    put 755 "$prefix/bin/$program" cat "$build/$program"
done
put 755 "$prefix/bin/vstack-extract" cat "$here/../node/directory/vstack-extract.py"
put 644 "$share/man/man1/vstack-extract.1" cat "$here/vstack-extract.1"
# The other man pages are printed by the programs. After a cross-build, NATIVE_BUILD names a build that runs on this machine.
native=${NATIVE_BUILD:-$build}
if [ "$what" = uninstall ]; then
    rm -f "$root$share"/man/man1/{vstackfs,vstackfs-*,vstack-meta,vstack-node}.1
elif commands=$("$native/vstackfs" --complete help); then
    for program in vstackfs vstack-meta vstack-node; do
        put 644 "$share/man/man1/$program.1" "$here/man.sh" "$native/$program"
    done
    for command in $commands; do
        put 644 "$share/man/man1/vstackfs-$command.1" "$here/man.sh" "$native/vstackfs" "$command"
    done
else
    echo "$native/vstackfs does not run on this machine, so no man pages are installed; set NATIVE_BUILD=DIR" >&2
fi
for unit in vstackfs vstack-agent vstack-node@ vstack-meta@ vstack-mirror@ vstack-move vstack-smart; do
    put 644 "$prefix/lib/systemd/system/$unit.service" configured "$unit.service"
done
put 644 "$prefix/lib/systemd/system/vstack-smart.timer" configured vstack-smart.timer
put 644 "$prefix/lib/systemd/system/vstack-mirror@.timer" configured vstack-mirror@.timer
put 755 "$prefix/lib/vstack/smart" cat "$here/smart.sh"
put 755 "$prefix/lib/vstack/unit-helper" configured unit-helper.sh
put 644 "$prefix/lib/udev/rules.d/90-vstack.rules" configured disks.rules
put 644 "$prefix/lib/sysusers.d/vstack.conf" configured sysusers.conf
put 644 "$share/bash-completion/completions/vstackfs" configured completion.bash
put 644 "$share/zsh/vendor-completions/_vstackfs" configured completion.zsh
put 644 "$share/fish/vendor_completions.d/vstackfs.fish" configured completion.fish
for example in node.conf meta.conf cluster.json; do put 644 "$doc/examples/$example" configured "$example"; done
put 644 "$doc/copyright" cat "$here/../LICENSE"
while IFS= read -r page; do
    put 644 "$doc/$page" cat "$here/../$page"
done < <(cd "$here/.." && find ./*.md docs mount-examples -type f ! -name '*.deb')

if [ "$what" = uninstall ]; then
    [ ! -d "$root$doc" ] || find "$root$doc" -depth -type d -empty -delete
    [ ! -d "$root$prefix/lib/vstack" ] || rmdir --ignore-fail-on-non-empty "$root$prefix/lib/vstack"
    echo "removed. Left as they are: $etc, and the videos and metadata in /var/lib/vstack"
elif [ ! -e "$root$etc/mount.conf" ]; then
    put 644 "$etc/mount.conf" configured mount.conf
    if [ "$etc" != /etc/vstack ]; then
        echo "The settings are in $etc. To use the units, as root: systemctl link $prefix/lib/systemd/system/*.service"
        echo "Nodes and replicas also need their user: systemd-sysusers $prefix/lib/sysusers.d/vstack.conf"
        [ ! -d "$root/etc/vstack" ] || echo "This installation does not read /etc/vstack. Copy the settings that it should use."
    fi
fi

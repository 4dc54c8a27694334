#!/usr/bin/env bash
# The Debian package passes lintian, is hardened, holds all that a user needs, and its programs do their main job from there.
# The first run compiles them.
# limit: 1800
. "$(dirname "$0")/../lib.sh"
command -v dpkg-deb >/dev/null || skip "this is no Debian system"
case ${VARIANT:-release} in asan | tsan) skip "the package has a build of its own" ;; esac

package=$CASE_DIR/vstack.deb
make_package "$package"
tree=$CASE_DIR/tree
dpkg-deb -x "$package" "$tree"
lintian --fail-on error "$package" >"$WORK/lintian" 2>&1 || fail "lintian: $(cat "$WORK/lintian")"

# dpkg asks about a conffile that the administrator has changed, so the package has none.
equal "files in /etc" "$(find "$tree/etc" -type f)" ""
refute dpkg-deb --info "$package" conffiles

# Linked and loaded libraries are dependencies, by the names that this distribution gives their packages.
dpkg-deb -f "$package" Depends | tr ',|' '\n' | awk '{ print $1 }' >"$WORK/depends"
finds -x fuse3 <"$WORK/depends"
for library in libcrypto.so libfuse3.so libcurl.so.4 librocksdb.so libavformat.so libavcodec.so libavutil.so; do
    file=$(realpath "$(gcc -print-file-name=$library)")
    owner=$(dpkg-query -S "*/${file#/usr/lib/}" | cut -d : -f 1)
    finds -xF "$owner" <"$WORK/depends" || fail "the package does not depend on $owner, which has $library"
done

for program in vstackfs vstack-node vstack-meta; do
    readelf -W --program-headers --dynamic --dyn-syms "$tree/usr/bin/$program" >"$WORK/elf"
    while read -r property pattern; do
        finds -E "$pattern" <"$WORK/elf" || fail "$program lacks $property"
    done <<'PROPERTIES'
PIE                 \(FLAGS_1\).* PIE
RELRO               GNU_RELRO
BIND_NOW            \(FLAGS\).* BIND_NOW
non-executable-stack GNU_STACK.* RW +0x
stack-protector     UND __stack_chk_fail
fortify             UND __v?snprintf_chk
shared-libcrypto    \(NEEDED\).*libcrypto\.so
shared-SHA-256      UND SHA256_Update
PROPERTIES
done

same "$ROOT/README.md" "$tree/usr/share/doc/vstack/README.md"
diff -r "$ROOT/docs" "$tree/usr/share/doc/vstack/docs"
diff -r -x '*.deb' "$ROOT/mount-examples" "$tree/usr/share/doc/vstack/mount-examples"
"$ROOT/tests/lint/links.py" "$tree/usr/share/doc/vstack" || fail "the installed manual has broken links"

film=$(make_video mkv small)
VSTACKFS=$tree/usr/bin/vstackfs
vs_mount
cp "$film" "$MNT/inbox/film.mkv"
vs_remount
same "$film" "$MNT/film.mkv"
await "$PATIENCE_S" vattr "$MNT/film.mkv" duration # It is described in the background.
equal "what the film is" "$(vs_info "$MNT/film.mkv" .container)" matroska
vs_umount

# Each page is readable, and has the options.
for program in vstackfs vstack-node vstack-meta; do
    man --warnings -E UTF-8 -l "$tree/usr/share/man/man1/$program.1.gz" >"$WORK/man" 2>"$WORK/man.err"
    equal "what man says of $program" "$(cat "$WORK/man.err")" ""
    grep -q -- '--data DIR' "$WORK/man" || fail "the page of $program has no options"
done
for command in $("$VSTACKFS" --complete help); do
    man --warnings -E UTF-8 -l "$tree/usr/share/man/man1/vstackfs-$command.1.gz" >"$WORK/$command.man" 2>"$WORK/man.err"
    equal "what man says of $command" "$(cat "$WORK/man.err")" ""
done
equal "sections of vstackfs-node(1)" "$(grep -E '^[A-Z ]+$' "$WORK/node.man" | xargs)" \
    "NAME SYNOPSIS DESCRIPTION OPTIONS EXAMPLES EXIT STATUS SEE ALSO"
finds 'vstackfs node replace n3' <"$WORK/node.man" || fail "vstackfs-node(1) lacks the example of a subcommand"

# Completion knows commands, their words and their options.
complete_words() {
    COMP_WORDS=(vstackfs "$@")
    COMP_CWORD=$#
    PATH=$tree/usr/bin:$PATH _vstackfs
    echo "${COMPREPLY[*]}"
}
# shellcheck source=packaging/completion.bash
. "$tree/usr/share/bash-completion/completions/vstackfs"
equal "completion of inb" "$(complete_words inb)" inbox
equal "completion of inbox pub" "$(complete_words inbox pub)" publish
equal "completion of status --" "$(complete_words status --)" "--json --cost --mount --cluster"

if command -v systemd-analyze >/dev/null; then
    for unit in vstackfs vstack-agent vstack-node@n1 vstack-meta@1; do
        sed "s|/usr/bin/vstack|$tree&|; s|/usr/lib/vstack|$tree&|; s/^User=vstack/User=nobody/" \
            "$tree/usr/lib/systemd/system/${unit%@*}$([[ $unit != *@* ]] || echo @).service" >"$WORK/$unit.service"
        systemd-analyze verify --man=no "$WORK/$unit.service" >"$WORK/systemd.log" 2>&1 ||
            fail "systemd-analyze verify $unit: $(cat "$WORK/systemd.log")"
    done
else
    echo "systemd-analyze is not installed: the units are not checked"
fi

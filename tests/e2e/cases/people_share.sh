#!/usr/bin/env bash
# `vstackfs user` on a machine from setup, and what each person can do through Samba: also after folders are renamed and
# replaced, on a new system disk, and after a restore from the mirror.
# limit: 1800
# shellcheck disable=SC2016  # for the shells inside
. "$(dirname "$0")/../nas_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
for name in a b c m; do new_disk $name 1G; done
nas_install nas
V=/mnt/videos
echo text >"$WORK/text"
set_clock 0

user() { nas vstackfs user "$@" 2>&1 </dev/null | tee "$WORK/out"; }
with_password() { echo "secret of $2" | nas vstackfs user "$@" 2>&1 | tee "$WORK/out"; }
refused() { exits 1 with_password "${@:2}"; says "$1"; }
grants() { nas vstackfs user --json | jq -r '[.people[] | .name as $n | .grants[] | "\($n):\(.access):\(.path)"] | sort | join(" ")'; }
findings() { reported nas vstackfs doctor --json | jq -r '.findings[] | select(.check == "people" or .check == "setup") | .what'; }
smb() { nas smbclient "//127.0.0.1/$2" -U "$1%${SECRET:-secret of $1}" -c "$3" >"$WORK/out" 2>&1; } # PERSON SHARE COMMANDS
shares_of() { nas smbclient -gL 127.0.0.1 -U "$1%secret of $1" | awk -F '|' '$1 == "Disk" && $2 !~ /^(videos|print\$)$/ { print $2 }' | sort | paste -sd ,; }
page() { nas curl -sk -o /case/reply -w '%{http_code}' -b "/case/$1.jar" -c "/case/$1.jar" "${@:3}" "https://127.0.0.1:8080$2"; } # WHO PATH
post() { page "$1" "$2" --data-binary "$3"; }
sign_in() { post "$1" /sign-in "{\"name\": \"$1\", \"password\": \"${2:-secret of $1}\"}"; }
set_up() { nas_setup --user anna --password-file /case/password "$@"; }

# rights PERSON SHARE FOLDER: the operations that have had their effect there.
rights() {
    local dir=$V/$3 done=
    rm -f "$WORK/got"
    nas sh -ec 'cd "$0"; echo text | tee old doomed >/dev/null' "$dir"
    smb "$1" "$2" 'ls; get clip /case/got; put /case/text new; mkdir made; rename old renamed; del doomed' || :
    ! finds '^ *clip ' "$WORK/out" || done+=' list'
    ! cmp -s "$WORK/text" "$WORK/got" || done+=' read'
    echo "$done$(nas sh -c 'cd "$0"; rm new && printf " write"; rmdir made && printf " mkdir"; rm renamed && printf " rename"
        rm doomed || printf " delete"; rm -f old' "$dir" 2>/dev/null)"
}

# matrix ACME_FOLDER [ACME_SHARE]
matrix() {
    local all=' list read write mkdir rename delete' read=' list read' share=${2:-Acme} person path
    equal "carl in Acme" "$(rights carl "$share" "$1")" "$all"
    equal "carl in Stock" "$(rights carl Stock Stock)" "$read"
    equal "carl in the library" "$(rights carl Library .)$(rights carl videos .)" ''
    equal "dora in Stock" "$(rights dora Stock Stock)" "$all"
    equal "dora in Acme" "$(rights dora "$share" "$1")" ''
    equal "ben in the library" "$(rights ben Library "."; rights ben videos .)" "$read"
    equal shares "$(shares_of carl) $(shares_of dora) $(shares_of ben)" "$share,Stock Stock Library"
    smb carl "$share" 'recurse; ls'
    refute grep -i -e secret -e '\.vstack' "$WORK/out"
    for path in ../Secret/secret up/secret absolute/secret .vstack/status ../../../../Clients/Secret/secret; do
        refute smb carl "$share" "get $path /case/got"
    done
    for person in carl dora ben; do equal "$person on the page" "$(sign_in $person)" 200; done
    equal "findings of doctor" "$(findings)" ''
}

echo "== it needs a machine from setup"
refused "machine from 'vstackfs setup'" add carl --read Stock
nas sh -c 'mkdir -p /etc/systemd/system/vstackfs.service.d
    printf "[Service]\nEnvironment=LD_PRELOAD=/case/clock.so SHIFTED_CLOCK_FILE=/case/clock\n" >/etc/systemd/system/vstackfs.service.d/clock.conf
    systemctl daemon-reload'
set_up --disk=/dev/disk/by-id/{a,b,c} --mirror /dev/disk/by-id/m
nas sh -ec 'cd /mnt/videos; mkdir -p Clients/Acme/raw Clients/Secret Stock
    for dir in . Clients/Acme Clients/Secret Stock; do cp /case/text $dir/clip; done
    echo secret >Clients/Secret/secret
    ln -s ../Secret Clients/Acme/up; ln -s /mnt/videos/Clients/Secret Clients/Acme/absolute
    chmod 2755 Clients/Acme/raw
    useradd -m -s /bin/bash eve; useradd Upper; printf "12345678\n12345678\n" | smbpasswd -s -a Upper'
echo 'secret of webby' | nas vstackfs web-user add webby
user
says 'no people yet'

echo "== refusals change nothing"
before=$(nas_settings)
refused 'No such file' add carl --read Stock --write Missing
refused 'no folder of the library' add carl --read Stock/clip
refused 'no folder of the library' add carl --read ..
refused 'no folder of the library' add carl --read /etc
refused 'is empty' add carl --read ''
refused 'the inbox' add carl --write inbox
refused 'cannot be granted' add carl --read .vstack
refused 'named twice' add carl --read Stock --write $V/Stock/
refused 'name a folder' add carl
refused 'unexpected argument' add carl 'secret of carl' --read Stock
for name in Carl '@media' 'carl ben' '%U' $'x\n[global]'; do refused 'a name has' add "$name" --read Stock; done
refused 'account of the system' add root --yes --read Stock
refused 'whole library' add anna --yes --read Stock
refused 'Samba has an account' add upper --yes --read Stock
refused 'add --yes' add eve --read Stock
refused 'add --yes' add webby --read Stock
for command in remove password; do refused 'no person eve' $command eve; done
refused 'no person anna' remove anna
refused 'no person carl' change carl --read Stock
dp_refused 'must have 8' nas sh -c 'echo short | vstackfs user add carl --read Stock'
dp_refused 'absolute path' nas sh -c 'cd /mnt/videos/Stock; vstackfs user add carl --read . </case/password'
dp_refused 'sudo' nas setpriv --reuid anna vstackfs user
equal "settings and grants" "$(nas_settings)$(grants)" "$before"

echo "== a person gets into no other share of the owner"
nas sh -c 'mkdir /srv/taxes; printf "[taxes]\n    path = /srv/taxes\n    browseable = no\n" >>/etc/samba/smb.conf'
refused 'carl could open your Samba share \[taxes\]' add carl --read Stock
refute nas id carl
restrict_taxes() { nas sed -i "/^\[taxes\]/a $(sed -n "s/.*add the line '\([^']*\)'.*/\1/p" "$WORK/out")" /etc/samba/smb.conf; }
restrict_taxes

echo "== one command for each person"
with_password add carl --write Clients/Acme --read $V/Stock
says "carl cannot write to $V/Clients/Acme/raw; .* run: "
nas sh -c "$(sed -n 's/.*run: //p' "$WORK/out")"
with_password add dora --write Stock
with_password add ben --read .
refused 'exists already' add carl --read .
user change carl --write Clients/Acme
refute grep cannot "$WORK/out"
nas bash -ec 'cd /mnt/videos/Clients/Acme; mkdir -p moved/"day "{1..12} moved/own/diary
    chown -R anna:anna moved; chmod -R 00755 moved; chmod 700 moved/own'
user change carl --write Clients/Acme
says "4 more folders"
nas sh -ec "$(sed -n 's/.*more folders.*run: //p' "$WORK/out")"
user change carl --write Clients/Acme
equal "closed folders" "$(grep -oP 'cannot write to \K[^;]*' "$WORK/out")" $V/Clients/Acme/moved/own
equal "the private ones" "$(nas stat -c %a:%G $V/Clients/Acme/moved/own{,/diary} | xargs)" '700:anna 755:anna'
nas rm -r $V/Clients/Acme/moved
granted='ben:read:. carl:read:Stock carl:write:Clients/Acme dora:write:Stock'
equal grants "$(grants)" "$granted"
equal "the account" "$(nas id -Gn carl) $(nas getent passwd carl | cut -d : -f 7) $(nas getent shadow carl | cut -d : -f 2)" 'vstack-people /usr/sbin/nologin !'
dp_refused 'is a person' nas sh -c 'vstackfs web-user add carl </case/password'
dp_refused 'is a person' nas vstackfs web-user unix carl
refute nas sh -c '{ journalctl; cat /etc/vstack/*.conf /etc/vstack/web-users; } | grep "secret o[f]"'
matrix Clients/Acme
smb carl Acme 'put /case/text raw/of-carl'
equal "a person's file" "$(nas stat -c '%U:%G %a' $V/Clients/Acme/raw/of-carl)" 'carl:media 664'
refute smb carl carl ls
refute smb carl taxes ls
SECRET=$PASSWORD smb anna taxes ls
nas sed -i '/^invalid users/d' /etc/samba/smb.conf
findings | tee "$WORK/out"
says '^people can open your Samba share \[taxes\]'
restrict_taxes
smb ben Library ls
refute grep vstack "$WORK/out"

echo "== the modes of files that are moved or imported widen nothing"
nas sh -ec 'mkdir -p /root/disk/Clients/secret-import /root/disk/Clients/Acme/imported; cd /root/disk/Clients
    echo secret | tee secret-import/secret Acme/imported/private >/dev/null; cp /case/text Acme/imported/open
    chmod -R 777 secret-import; chmod 600 Acme/imported/private
    vstackfs import /root/disk /mnt/videos
    cd /mnt/videos/Clients; install -o carl -m 666 /case/text Acme/moved; mv Acme/moved Secret; chmod 777 Secret'
smb carl Acme 'get imported/open /case/got'
for path in imported/private moved ../secret-import/secret; do refute smb carl Acme "get $path /case/got"; done

echo "== a share and its Previous Versions follow the folder, not its name"
set_clock 2
version=$(snapshot_name 2)
nas sh -ec 'cd /mnt/videos/Clients; mv Acme Former; mv Secret Acme; ln -sfn ../Acme Former/up; echo newer >Former/raw/of-carl'
matrix Clients/Former
smb carl Acme 'allinfo raw/of-carl'
says "^$version"
smb carl Acme "get $version/raw/of-carl /case/got"
same "$WORK/text" "$WORK/got"
set_clock 4
for version in "$version" "$(snapshot_name 4)"; do
    smb carl Acme "ls $version/*"
    says '^ *raw '
    refute grep -i secret "$WORK/out"
    for path in secret up/secret absolute/secret; do refute smb carl Acme "get $version/$path /case/got"; done
    refute smb carl Acme "put /case/text $version/new"
done
nas sh -ec 'cd /mnt/videos/Clients; mv Acme Secret; mv Former Acme; ln -sfn ../Secret Acme/up'

echo "== the name of a folder stays text"
odd=($'a]\n[b] %U "c" \\' 'glo bal' 'VIDEOS' 'Clients/stock' 'Größe $(touch x)')
nas mkdir "${odd[@]/#/$V/}"
with_password add odd "${odd[@]/#/--write=}"
equal shares "$(shares_of odd)" 'Größe _(touch x),VIDEOS-2,a___b_ _U _c_ _,glo bal-2,stock-2'
smb odd 'Größe _(touch x)' 'put /case/text file'
nas cmp /case/text "$V/${odd[4]}/file"
nas vstackfs user --json | jq -e --arg path "${odd[0]}" 'any(.people[].grants[]; .path == $path)'
nas rm -r "${odd[@]/#/$V/}"
refute smb odd VIDEOS-2 ls
user remove odd
equal "findings of doctor" "$(findings)" ''

# connect PERSON SHARE: a client that stays. It writes the file `late` at `resume`.
connect() {
    rm -f "$WORK/resume"
    { await "$PATIENCE_S" test -e "$WORK/resume"; echo 'put /case/text late'; } |
        nas smbclient "//127.0.0.1/$2" -U "$1%secret of $1" >"$WORK/client" 2>&1 &
    client=$!
    await "$PATIENCE_S" nas sh -c "smbstatus --shares | grep ^$2"
}
resume() { touch "$WORK/resume"; wait "$client" || :; }

echo "== a change ends the former rights of a connection, and of nobody else's"
connect dora Stock
user change carl --revoke Stock
refute smb carl Stock ls
user change carl --read Stock
resume
nas rm $V/Stock/late
connect dora Stock
user change dora --read Stock
resume
refute nas test -e $V/Stock/late
equal "dora in Stock" "$(rights dora Stock Stock)" ' list read'
user change dora --write Stock

echo "== one password, which a person can change"
change_in_samba() { printf '%s\n' "$2" "$3" "$3" | nas smbpasswd -s -r 127.0.0.1 -U "$1"; } # USER OLD NEW
nas sed -i 's/unix password sync = yes/unix password sync = no/' /etc/samba/smb.conf # PAM would refuse both.
nas systemctl restart smbd
dp_refused 'password update rule' change_in_samba dora 'secret of dora' 'only in Samba'
smb dora Stock ls
change_in_samba anna "$PASSWORD" 'anna is no person'
equal "a change on the page" "$(post dora /sign-in '{"name": "dora", "password": "secret of dora", "new_password": "grüner Käse"}')" 200
refute smb dora Stock ls
SECRET='grüner Käse' smb dora Stock ls
with_password password dora
equal "the former session" "$(page dora /api/list)" 401
SECRET='grüner Käse' refute smb dora Stock ls

echo "== an existing name is taken over only after a question"
exits 1 nas /case/terminal.py log=/case/out see=Continue 'key=n\n' -- vstackfs user add eve --read Stock
says 'eve is a user of this machine'
says 'nothing was changed'
nas /case/terminal.py see=Continue 'key=y\n' see=Password 'key=secret of eve\n' see=more 'key=secret of eve\n' -- vstackfs user add eve --read Stock
equal "eve in Stock" "$(rights eve Stock Stock)" ' list read'
equal "the page of a web user" "$(sign_in webby)" 200
with_password add webby --yes --read Stock
equal "the session from before" "$(page webby /api/list)" 401

echo "== the page manages only the accounts that V-Stack has made"
equal administrator "$(sign_in anna "$PASSWORD")" 200
stock=$(nas stat -c %i $V/Stock)
ask() { post anna /api/people "{\"action\": \"$1\", \"name\": \"$2\", \"password\": \"secret of $2\", \"grants\": [$3]}"; }
grant() { echo "{\"inode\": ${2:-$stock}, \"access\": \"$1\"}"; }
nas useradd frank
echo 'secret of guest' | nas vstackfs web-user add guest
before=$(nas_settings; grants)
for request in add:{frank,guest,root,anna,carl} {change,password,remove}:{eve,frank,anna,root}; do
    equal "$request" "$(ask "${request%:*}" "${request#*:}" "$(grant write)")" 409
done
for wrong in "$(grant all)" "$(grant read 999999)" "$(grant read "$(nas stat -c %i $V/inbox)")" "$(grant read "$(nas stat -c %i $V/clip)")"; do
    equal "$wrong" "$(ask add pia "$wrong")" 409
done
equal "a person's request" "$(post carl /api/people '{"action": "remove", "name": "dora"}')" 403
equal "settings and grants" "$(nas_settings; grants)" "$before"
equal addition "$(ask add pia "$(grant write)") $(rights pia Stock Stock)" '200  list read write mkdir rename delete'
equal change "$(ask change pia "$(grant read "$(nas stat -c %i $V/Clients/Acme)")") $(shares_of pia)" '200 Acme'
equal removal "$(ask remove pia '') $(sign_in pia)" '200 401'
user remove eve
user remove webby
equal "eve afterwards" "$(nas id -Gn eve) $(nas getent passwd eve | cut -d : -f 7)" 'eve /bin/bash'

echo "== a removal ends sessions, connections and links, and keeps the files"
with_password add gone --write Stock
smb gone Stock 'put /case/text of-gone'
equal session "$(sign_in gone)" 200
connect gone Stock
equal link "$(post gone '/api/link?path=Stock/of-gone&valid=1d' '')" 200
link=$(jq -r .link "$WORK/reply")
link="/file?path=Stock/of-gone&${link#*\?}"
equal "the link" "$(page stranger "$link")" 200
user remove gone
resume
refute nas test -e $V/Stock/late
equal "the session, and a new one" "$(page gone /api/list) $(sign_in gone)" '401 401'
equal "the link" "$(page stranger "$link")" 401
refute smb gone Stock ls
says LOGON_FAILURE
user remove gone
nas useradd later
equal "the owner of the file" "$(nas stat -c %U $V/Stock/of-gone)" gone

echo "== an addition and a removal that are killed continue"
# kill_each COMMAND...: again and again, each time one program later. Each program that it starts gets three memfds.
kill_each() {
    local calls=memfd_create when status
    for ((when = 1; ; when += 3)); do
        status=0
        echo 'secret of kim' | nas strace -o /dev/null -e trace=$calls -e "inject=$calls:signal=KILL:when=$when" vstackfs user "$@" >"$WORK/out" 2>&1 || status=$?
        [ $status -eq 137 ] || break
        refute smb kim Stock ls
    done
    at_least "kills of $1" $when 10
    [ $status -eq 0 ] || says 'exists already'
}
kill_each add kim --read Clients/Acme
equal "kim in Acme" "$(rights kim Acme Clients/Acme) $(sign_in kim)" ' list read 200'
kill_each remove kim
refute smb kim Acme ls
equal "grants and findings" "$(grants)$(findings)" "$granted"

echo "== doctor finds where the machine differs from the grants, and its fixes work"
nas sh -ec 'sed -i "s/write list =$/write list = ben/" /etc/vstack/smb-people.conf
    pdbedit -x -u dora; usermod -aG media carl; gpasswd -d ben vstack-people'
equal findings "$(findings | sort | paste -sd '|')" \
    'ben has grants, but no account|carl is in the group media, which has the whole library|dora needs a new password|the Samba shares of people differ from the grants'
reported nas vstackfs doctor --json | jq -r '.findings[] | select(.check == "people") | .mend' | sed 's/^sudo //; s/setup$/& --yes/' | sort -u >"$WORK/fixes"
while read -r fix; do echo 'secret of dora' | nas sh -c "$fix"; done <"$WORK/fixes"
equal "findings of doctor" "$(findings)" ''

echo "== a new system disk, on which others have the ids, needs only new passwords"
nas install -o carl -m 600 /case/text $V/Clients/Acme/own
nas setfacl -m u:carl:r,u:anna:r,g:media:r,u:dora:r $V/Clients/Acme/imported/private
nas systemctl start vstack-mirror@main
ids=$(nas sh -c 'id -u carl; id -u dora; stat -c %g /mnt/videos' | xargs)
read -r carl_id dora_id media_id <<<"$ids"
nas useradd recorded
await "$PATIENCE_S" nas grep -rqa recorded /var/lib/vstack/meta
take_ids() { nas sh -ec "groupadd -g $media_id thief; useradd -u $carl_id -g thief thief"; }
nas_install reinstalled
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
nas vstackfs recover --yes
take_ids
reported set_up --mirror none
says 'carl gets the former folders'
says 'run: sudo vstackfs user password carl'
equal "grants and ids" "$(grants) $(nas id -u dora)" "$granted $dora_id"
equal people "$(nas vstackfs user --json | jq -r '[.people[] | select(.needs_password and (.is_system_account | not)) | .name] | sort | join(" ")')" 'ben carl dora'
for person in carl dora ben; do with_password password $person; done
matrix Clients/Acme
smb carl Acme 'get own /case/got'
refute nas setpriv --reuid thief --regid thief --clear-groups sh -c "ls $V/.vstack/folders/$(nas stat -c %i $V/Clients/Acme)/files"

echo "== and so does a restore from the mirror"
nas sh -c 'systemctl stop vstackfs; umount /mnt/disk? /mnt/mirror' || :
for name in a b c; do remove_disk $name; done
for name in d e f; do new_disk $name 1G; done
nas_install restored
take_ids
set_up --disk=/dev/disk/by-id/{d,e,f}
nas mount --mkdir "$(readlink "$DISKS/m")p1" /mnt/usb
restore() { nas vstackfs mirror --restore /mnt/usb $V "$@" 2>&1 | tee "$WORK/out"; }
accounts=/mnt/usb/.vstackfs-mirror/accounts.json
nas cp $accounts /root
nas tee $accounts <"$ROOT/tests/released/5f2d11db/former-machine.json" >/dev/null
restore --dry-run
says 'user ben is created'
refute nas id ben
nas cp /root/accounts.json $accounts
restore
says "files of the user carl get its id on this machine, not $carl_id"
equal owners "$(nas stat -c %U:%G $V{,/inbox,/Stock,/Stock/of-gone,/Clients/Acme/own} | xargs)" 'root:media root:media root:media gone:media carl:media'
equal "an ACL" "$(nas getfacl -cp $V/Clients/Acme/imported/private | cut -d : -f 2 | sort | xargs)" 'anna carl dora media'
restore
says '^0 of .* copied'
findings | finds 'carl has grants, but no account'
refute smb carl Acme ls
set_up
equal "grants and ids" "$(grants) $(nas id -u dora)" "$granted $dora_id"
for person in carl dora ben; do with_password password $person; done
matrix Clients/Acme
smb carl Acme 'get own /case/got'

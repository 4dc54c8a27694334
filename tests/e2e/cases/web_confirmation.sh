#!/usr/bin/env bash
# The cookie of a page's session alone does nothing that is final, or that changes access or alerts. A script's session does.
. "$(dirname "$0")/../lib.sh"

for name in anna ben; do "$VSTACKFS" web-user add $name --role administer --web-users "$WORK/users" <<<"correct $name"; done
start() {
    vs_mount --web "127.0.0.1:${port:-0}" --web-users "$WORK/users"
    port=$(sed -n 's|.* http://127.0.0.1:\([0-9]*\)/$|\1|p' "$CASE_DIR/vstackfs.out" | tail -n 1)
}
# post COOKIES ROUTE [OPTION...]
post() { curl -sS --noproxy '*' -X POST -b "$WORK/$1" -c "$WORK/$1" "http://127.0.0.1:$port$2" "${@:3}"; }
code_of() { post "$@" | jq -r '.code // "done"'; }
token_of() { post page /sign-in -d "{\"name\": \"$1\", \"password\": \"$2\", \"confirm\": true}" | jq -r .confirmation; }

start
mkdir -p "$MNT/Folder/scratch"
for file in kept other Folder/scratch/final; do echo content >"$MNT/$file"; done
vs trash policy "$MNT/Folder/scratch" off
post page /sign-in -d '{"name": "anna", "password": "correct anna", "page": true}'
post script /sign-in -d '{"name": "anna", "password": "correct anna"}'
equal "a deletion into the trash" "$(code_of page /api/delete?path=kept)" 'done'

# all_are_refused [OPTION...]
all_are_refused() {
    local route users
    users=$(<"$WORK/users")
    for route in empty-trash release 'node?action=remove&node=n1' link?path=other links?revoke=1 delete?path=Folder \
        'move?path=other&to=Folder/scratch/final&replace=1' 'mirror?action=hour&hour=3' 'mirror?action=disk&sequence=1'; do
        equal "$route" "$(code_of page "/api/$route" "$@")" confirm
    done
    equal "a new user" "$(code_of page /api/users -d '{"name": "carl", "password": "correct carl", "role": "administer"}' "$@")" confirm
    equal "alerts" "$(code_of page /api/alerts?action=address -d "{\"url\": \"http://127.0.0.1:$port/\"}" "$@")" confirm
    equal "users" "$(<"$WORK/users")" "$users"
    equal "files" "$(vs_status '"\(.files) \(.trash.files)"')" '2 1'
}

all_are_refused
all_are_refused -H "X-Confirmation: $(awk 'END { print $NF }' "$WORK/page")"
all_are_refused -H "X-Confirmation: $(token_of ben 'correct ben')"
token=$(token_of anna 'correct anna')
all_are_refused # A copy of the cookie has no token.
equal "with the token" "$(code_of page /api/link?path=other -H "X-Confirmation: $token")" 'done'
equal "the token alone" "$(post none /api/empty-trash -H "X-Confirmation: $token" -o /dev/null -w '%{http_code}')" 401

vs_umount
start
all_are_refused -H "X-Confirmation: $token"
equal "a wrong password" "$(token_of anna wrong)" null
equal "a script" "$(code_of script /api/empty-trash) $(vs_status .trash.files)" 'done 0'

# shellcheck shell=bash
# A seeder and qBittorrent, for cases that run in their own network namespace. Source it after lib.sh.

need_root "it makes a network namespace"
command -v qbittorrent-nox >/dev/null || skip "qbittorrent-nox is missing (tests/tools/deps.sh release)"
/usr/bin/python3 -c 'import libtorrent' || skip "python3-libtorrent is missing (tests/tools/deps.sh release)"
ip link set lo up
ip address add 10.57.0.1/32 dev lo # Clients do not accept peers with a loopback address.
ip address add 10.57.0.2/32 dev lo
CLIENT_PORT=6891
seeder='' client=''

end_process() {
    [ -z "$1" ] || ! kill "$1" || wait "$1" || :
}
end_seeder() {
    end_process "$seeder"
    seeder=''
}
qb_stop() {
    end_process "$client"
    client=''
}
end_torrent_programs() {
    end_seeder
    qb_stop
}

# seed FILE BYTES_PER_SECOND: as $WORK/film.torrent.
seed() {
    rm -f "$WORK/film.torrent"
    "$ROOT/tests/e2e/seeder.py" "$1" "$WORK/film.torrent" 10.57.0.2 "$CLIENT_PORT" "$2" &
    seeder=$!
    await "$PATIENCE_S" exists "$WORK/film.torrent"
}

qb() { # ROUTE CURL_ARGUMENT...
    curl -sf -m "$PATIENCE_S" --noproxy '*' "http://127.0.0.1:8080/api/v2/$1" "${@:2}"
}
qb_start() {
    mkdir -p "$WORK/qb/qBittorrent/config"
    cat >"$WORK/qb/qBittorrent/config/qBittorrent.conf" <<SETTINGS
[LegalNotice]
Accepted=true
[BitTorrent]
Session\\DHTEnabled=false
Session\\LSDEnabled=false
Session\\PeXEnabled=false
Session\\Port=$CLIENT_PORT
Session\\InterfaceAddress=10.57.0.2
[Network]
PortForwardingEnabled=false
[Preferences]
Connection\\ResolvePeerCountries=false
WebUI\\Address=127.0.0.1
WebUI\\LocalHostAuth=false
WebUI\\UseUPnP=false
SETTINGS
    qbittorrent-nox --profile="$WORK/qb" >>"$CASE_DIR/qbittorrent.log" 2>&1 &
    client=$!
    await "$PATIENCE_S" qb app/version
}
qb_add() { # DIRECTORY
    qb torrents/add -F "torrents=@$WORK/film.torrent" -F "savepath=$1" >/dev/null
}
qb_is() { # FILTER, for the only torrent
    qb torrents/info | jq -e ".[0] | $1" >/dev/null
}

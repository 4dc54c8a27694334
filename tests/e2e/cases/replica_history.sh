#!/usr/bin/env bash
# A replica that was not restored or salvaged together with the others neither votes nor serves, and can be replaced.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
plain_http "it starts a replica by hand"

url_of() {
    jq -er ".metas[] | select(.id == \"$1\") | .url" "$DATA/cluster.json"
}

health_is() { # ID FILTER VALUE
    [ "$(curl -sf "$(url_of "$1")/health" | jq -r "$2")" = "$3" ]
}

# rebuild "IDS" COMMAND...: stop the cluster, run the command for these replicas, and start it.
rebuild() {
    local ids=$1 id
    shift
    cl_down
    for id in $ids; do
        vs "$@" --into "$DATA/metas/$id" --id "$id" --set-aside >"$WORK/said" || fail "$1 of replica $id: $(cat "$WORK/said")"
    done
    cl_up
}

# is_refused ID: a change does not reach it, and it responds to no client.
is_refused() {
    local slot route
    await "$PATIENCE_S" health_is "$1" .other_history true
    slot=$(curl -sf "$(url_of "$1")/health" | jq .applied_slot)
    touch "$MNT/changed"
    health_is "$1" '[.applied_slot, .leader, .majority] | @json' "[$slot,null,false]" || fail "replica $1 takes part"
    for route in videos nodes/all changes; do
        equal "/$route of replica $1" "$(curl -s "$(url_of "$1")/$route" | jq -r .code)" other-history
    done
    equal "/meta of replica $1" "$(curl -s -H 'VStack-Format: 13' -d x "$(url_of "$1")/meta" | jq -r .code)" other-history
    await "$PATIENCE_S" status_is .cause replica_history
    vs_status .advice | finds "replica $1 is refused.*vstackfs recover.*--replace-meta $1" || fail "advice: $(vs_status .advice)"
    grep -q 'another history.*replace it.*vstackfs recover' "$DATA/log/meta-$1.log" || fail "replica $1 has logged no cause"
}

all_take_part() {
    await "$PATIENCE_S" status_is '[.metas[].in_step] | @json' '[true,true,true]'
}

make_bytes "$WORK/video" $((3 * INLINE))
cl_up --metas 3
cp "$WORK/video" "$MNT/old.ts"
vs backup "$WORK/backup" --mount "$MNT"
cp "$WORK/video" "$MNT/new.ts"
await "$PATIENCE_S" is_logged

echo "one replica is restored, and then salvaged"
rebuild 2 restore "$WORK/backup"
is_refused 2
same "$WORK/video" "$MNT/new.ts"
await "$PATIENCE_S" is_logged
rebuild 2 salvage --from "$DATA"
is_refused 2

echo "without the others, it does not serve either"
cl_kill9_all
"$VSTACK_META" --trust-local-users --id 2 --data "$DATA/metas/2" --listen "$(url_of 2 | sed 's|.*//||')" --existing \
    --cluster "$(jq -r .cluster "$DATA/cluster.json")" --peers "1=$(url_of 1),2=$(url_of 2),3=$(url_of 3)" >"$WORK/alone" 2>&1 &
alone=$!
await "$PATIENCE_S" grep -q ready "$WORK/alone"
equal "/meta without the others" "$(curl -s -H 'VStack-Format: 13' -d x "$(url_of 2)/meta" | jq -r .code)" starting
kill $alone
wait $alone
cl_up

echo "two are restored, and the third is current"
rebuild "1 2" restore "$WORK/backup"
is_refused 3
absent "$MNT/new.ts"

echo "the third is restored later"
rebuild 3 restore "$WORK/backup"
all_take_part
cp "$WORK/video" "$MNT/newer.ts"

echo "one is restored a second time"
rebuild 1 restore "$WORK/backup"
is_refused 1

echo "its replacement takes over the history, and makes a majority"
replace_refused_replica() {
    local command
    command=$(remedy_of replica_history replace-meta)
    cl_kill9_metas 1
    eval "${command/#vstackfs/vs}"
}
cured_by replica_history replace_refused_replica
all_take_part
cl_down
cl_up
all_take_part
cl_kill9_metas 2
cp "$WORK/video" "$MNT/newest.ts"
same "$WORK/video" "$MNT/newer.ts"
cl_down

echo "recover replaces a replica that was restored by itself"
cl_up
await "$PATIENCE_S" is_logged
cl_down
vs restore "$WORK/backup" --into "$DATA/metas/2" --id 2 --set-aside >"$WORK/said"
equal "what recover does" "$(vs recover --dir "$DATA" --disk "$DATA" --yes --json | jq -r .action)" replace
cl_up
all_take_part
same "$WORK/video" "$MNT/newest.ts"
cl_down

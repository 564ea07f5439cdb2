#!/bin/bash
# Records the data directories that EtcdConversionTest reads, with the etcd, etcdctl and (since 3.5) etcdutl on the PATH.
# Usage: record.sh FILE.zip
#
#   m0, m1, m2   a cluster that was killed. m2 stopped first, and the database of m1 is as old as that of m2
#   removed      a former member of this cluster
#   restored     a single member, restored from a snapshot of this cluster
#   unused       a single member without keys
#   v2           before 3.6: a single member with a key of API version 2
#   hashkv.json  the checksum of the cluster, with its id and that of m0
set -eu
out=$(realpath "$1")
work=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$work"
declare -A pid

peer() { echo "unix://localhost:2380$1"; } # Unlike a port, the file is free wherever the test runs.
start() { # NAME NUMBER FLAG...
  etcd --name "$1" --data-dir "$1" --listen-peer-urls "$(peer "$2")" --initial-advertise-peer-urls "$(peer "$2")" \
    --listen-client-urls "http://127.0.0.1:2379$2" --advertise-client-urls "http://127.0.0.1:2379$2" \
    --strict-reconfig-check=false --bcrypt-cost 4 "${@:3}" 2>/dev/null &
  pid[$1]=$!
}
stop() { kill "-$1" "${pid[$2]}"; wait "${pid[$2]}" || true; }
ctl() { etcdctl --endpoints 127.0.0.1:23790 "$@"; }
ready() { until ctl endpoint health; do sleep 1; done; }
id_of() { ctl member list | grep "$(peer "$1")" | cut -d, -f1; }

cluster="m0=$(peer 0),m1=$(peer 1),m2=$(peer 2),removed=$(peer 3)"
start m0 0 --initial-cluster "$cluster" --snapshot-count 5
start m1 1 --initial-cluster "$cluster"
start m2 2 --initial-cluster "$cluster"
start removed 3 --initial-cluster "$cluster"
ready
for value in 1 2 3; do ctl put early $value; done
ctl compact 3
# Only a leader is certain to learn of its removal from its log.
etcdctl --endpoints "$(echo 127.0.0.1:2379{0..3} | tr ' ' ,)" move-leader "$(id_of 3)"
ctl member remove "$(id_of 3)"
wait "${pid[removed]}" || true
ready
stop TERM m2
sleep 1
cp m1/member/snap/db old.db
ctl member add learner --learner --peer-urls "$(peer 4)"
ctl member add refused --peer-urls "$(peer 1)" || true
ctl user add alice:secret
ctl put leased yes --lease "$(ctl lease grant 3600 | cut -d' ' -f2)"
ctl put late yes
ctl endpoint hashkv -w json >hashkv.json
ctl snapshot save saved.db
curl -s 127.0.0.1:23790/v3/maintenance/alarm -d '{"action": "ACTIVATE", "alarm": "NOSPACE"}'
sleep 1
stop KILL m0
stop KILL m1
mv old.db m1/member/snap/db

"$(command -v etcdutl || echo etcdctl)" snapshot restore saved.db --data-dir restored
start unused 0
ready
stop TERM unused
if etcd --help 2>&1 | grep -q -e --enable-v2; then
  start v2 0 --enable-v2 --snapshot-count 1
  ready
  for value in 1 2; do curl -s -X PUT 127.0.0.1:23790/v2/keys/folder/key -d value=$value; done
  ctl put key value
  stop TERM v2
fi

rm -f saved.db localhost:* ./*/member/wal/*.tmp
truncate --size '<64K' ./*/member/wal/*.wal # The rest is preallocated.
truncate --size '<256K' ./*/member/snap/db
jar --create --no-manifest --file "$out" .

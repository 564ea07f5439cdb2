#!/usr/bin/env bash
# Creates the files for EtcdSnapshotTest: a snapshot of etcd with a random history, and etcd's checksum of each revision.
#
#   save-snapshot.sh DIRECTORY-OF-ETCD-AND-ETCDCTL NAME     writes NAME.db.gz and NAME.txt
set -euo pipefail
bin=$1 name=$2
export ETCDCTL_ENDPOINTS=http://127.0.0.1:23790
work=$(mktemp -d)
"$bin/etcd" --data-dir "$work/data" --logger=zap --log-level=error \
  --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" \
  --listen-peer-urls http://127.0.0.1:23800 --initial-advertise-peer-urls http://127.0.0.1:23800 \
  --initial-cluster default=http://127.0.0.1:23800 &
etcd=$!
trap 'kill $etcd; wait $etcd || true; rm -r "$work"' EXIT
ctl() { "$bin/etcdctl" "$@"; }
until ctl endpoint health >/dev/null 2>&1; do :; done

RANDOM=4711
leases=()
for ttl in 3600 7200 86400; do
  leases+=("$(ctl lease grant $ttl | cut -d' ' -f2)")
done
revision=1
change() {
  local key="key$((RANDOM % 20))"
  case $((RANDOM % 10)) in
    0) ctl del "$key" >/dev/null ;;
    1) ctl put "$key" "leased $RANDOM" --lease="${leases[RANDOM % 2]}" >/dev/null ;;
    2) printf '\n\nput a%s x%s\ndel %s\nput z%s ""\n\n\n' "$((RANDOM % 9))" "$RANDOM" "$key" "$((RANDOM % 9))" |
         ctl txn >/dev/null ;;
    3) head -c 3000 /dev/zero | tr '\0' "$((RANDOM % 9))" | ctl put "$key" >/dev/null ;;
    *) ctl put "$key" "value $RANDOM" >/dev/null ;;
  esac
}
for _ in {1..150}; do change; done
revision=$(ctl get none -w json | sed 's/.*"revision":\([0-9]*\).*/\1/')
ctl compact --physical $((revision - 20)) >/dev/null
for _ in {1..50}; do change; done
revision=$(ctl get none -w json | sed 's/.*"revision":\([0-9]*\).*/\1/')

{
  echo "# The checksums that HashKV of $("$bin/etcd" --version | head -1) returned for each revision of $(basename "$name").db.gz."
  # The checksum at the compacted revision is missing, because etcd returns the one from before the compaction.
  ctl endpoint hashkv -w json | sed 's/.*"compact_revision":\([0-9]*\).*/compacted \1/'
  for ((at = $(ctl endpoint hashkv -w json | sed 's/.*"compact_revision":\([0-9]*\).*/\1/') + 1; at <= revision; at++)); do
    ctl endpoint hashkv --rev=$at -w json | sed "s/.*\"hash\":\([0-9]*\).*/$at \1/"
  done
} >"$name.txt"

ctl user add root:pw-root >/dev/null
ctl user add ada:pw-ada >/dev/null
ctl role add reader >/dev/null
ctl role grant-permission reader read key0 key5 >/dev/null
ctl user grant-role ada reader >/dev/null
ctl user grant-role root root >/dev/null
ctl auth enable >/dev/null
ctl --user=root:pw-root snapshot save "$work/snapshot.db" >/dev/null
gzip -9nc "$work/snapshot.db" >"$name.db.gz"

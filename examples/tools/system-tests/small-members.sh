#!/bin/bash
# Checks that three members fit into 128 MiB each: they take 1 GB of writes while one is down, which then catches up.
# The members get the settings that bin/balsa chooses in such a container. Prints their peak resident memory, and fails if
# the anonymous part, which the kernel can't reclaim, exceeds 112 MiB. Needs Linux, curl, a build, and 6 GB of disk.
#
# usage: examples/tools/system-tests/small-members.sh [FLAG...]     the flags are passed to the members
#
#   BALSA   the program (kvstore/target/dist/bin/balsa)
#   PORT    the members use ports up to 13 above this one (21940)
set -u
balsa=${BALSA:-$(dirname "$0")/../../../kvstore/target/dist/bin/balsa}
port=${PORT:-21940}
flags=("$@")
dir=$(mktemp -d)
pids=() anon=(0 0 0 0) file=(0 0 0 0)
trap 'kill -9 "${pids[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$dir"' EXIT

fail() {
  tail -n 5 "$dir"/*.log
  echo "FAILED: $1"
  exit 1
}

client() { echo "http://127.0.0.1:$((port + $1))"; }
peer() { echo "http://127.0.0.1:$((port + 10 + $1))"; }

start() {
  BALSA_HEAP=32m "$balsa" --name "n$1" --data-dir "$dir/n$1" \
    --listen-client-urls "$(client "$1")" --listen-peer-urls "$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")" \
    --initial-cluster "n1=$(peer 1),n2=$(peer 2),n3=$(peer 3)" "${flags[@]}" >>"$dir/n$1.log" 2>&1 &
  pids[$1]=$!
}

# Records the peaks of the running members, in KiB.
sample() {
  local member name size
  for member in "${!pids[@]}"; do
    kill -0 "${pids[member]}" 2>/dev/null || fail "n$member has exited"
    while read -r name size _; do
      [[ $name != RssAnon: ]] || ((size < anon[member])) || anon[member]=$size
      [[ $name != RssFile: ]] || ((size < file[member])) || file[member]=$size
    done <"/proc/${pids[member]}/status"
  done
}

revision() {
  curl -s -m 5 -d '{"key":"AA==","serializable":true}' "$(client "$1")/v3/kv/range" | sed -n 's/.*"revision":"\([0-9]*\)".*/\1/p'
}

# Waits until a member serves this revision.
await() {
  local deadline=$((SECONDS + 600))
  until [[ $(revision "$1") == "$2" ]]; do
    ((SECONDS < deadline)) || fail "n$1 hasn't reached revision $2"
    sample
    sleep 0.2
  done
}

# Sends a member four puts at a time. Arguments: member, key, size of the value, number of puts.
put() {
  printf '{"key":"%s","value":"%s"}' "$(printf %s "$2" | base64)" "$(head -c "$3" /dev/urandom | base64 -w0)" >"$dir/put"
  curl -s -m 120 --parallel --parallel-max 4 -d "@$dir/put" "$(client "$1")/v3/kv/put?[1-$4]" >"$dir/answers" 2>/dev/null
  [[ $(grep -o '"revision"' "$dir/answers" | wc -l) == "$4" ]] || fail "n$1 refused a put: $(grep -m1 -o '"message.*' "$dir/answers")"
  sample
}

for member in 1 2 3; do start $member; done
for member in 1 2 3; do await $member 1; done
for member in 1 2 3; do
  curl -s "$(client $member)/metrics" | grep -q '^etcd_server_is_leader 1' || down=$member
done
kill -9 "${pids[down]}"
wait "${pids[down]}" 2>/dev/null
unset "pids[down]"
up=("${!pids[@]}")

for batch in $(seq 200); do put "${up[batch % 2]}" "key$batch" 100000 50; done
for member in "${up[@]}"; do put "$member" largest 1570000 1; done
echo "wrote 1 GB while n$down was down, after $SECONDS s"
start "$down"
await "$down" 10003
echo "n$down has caught up, after $SECONDS s"
grep -h 'Snapshot' "$dir/n$down.log"

sample
for member in 1 2 3; do echo "n$member: peak of $((anon[member] / 1024)) MiB anonymous, $((file[member] / 1024)) MiB file-backed"; done
for member in 1 2 3; do ((anon[member] <= 112 * 1024)) || fail "n$member needs too much memory"; done
echo PASSED

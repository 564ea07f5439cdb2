#!/bin/sh
# Checks a native package with a single member. ../build.sh calls this script, because the compiler doesn't report code that it has
# omitted although the program needs it.
#
# check.sh PACKAGE DISTRIBUTION
#
#   PACKAGE        directory of the native package
#   DISTRIBUTION   directory of the same version for Java, which must accept the member's files
#   CHECK_PORT     variable: the first of two free ports on 127.0.0.1 (default: 23790)
set -eu

package=$1
distribution=$2
port=${CHECK_PORT:-23790}
url=http://127.0.0.1:$port
work=$(mktemp -d)
touch "$work/output" "$work/log"
member=
trap '[ -z "$member" ] || kill -KILL "$member" 2>/dev/null || true; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

fail() {
  cat "$work/output" "$work/log" >&2
  echo "native package: $1" >&2
  exit 1
}

# Runs balsactl. The first argument is a text that its output must contain.
expect() {
  text=$1
  shift
  "$package/bin/balsactl" "$@" </dev/null >"$work/output" 2>&1 || fail "balsactl $* has failed"
  grep -q -e "$text" "$work/output" || fail "the output of balsactl $* doesn't contain '$text'"
}

expect Usage: --help
expect balsactl completion bash

"$package/bin/balsa" --data-dir "$work/data" --listen-client-urls "$url" --advertise-client-urls "$url" \
  --listen-peer-urls "http://127.0.0.1:$((port + 1))" --enable-log-rotation --log-outputs "stderr,$work/member.log" >"$work/log" 2>&1 &
member=$!
tries=0
until grep -q 'ready to serve' "$work/log"; do
  tries=$((tries + 1))
  [ "$tries" -le 150 ] || fail "the member hasn't logged that it is ready after 30 s"
  kill -0 "$member" 2>/dev/null || fail "the member has exited"
  sleep 0.2
done

export ETCDCTL_ENDPOINTS="$url"
expect OK put greeting hello
expect hello get greeting
expect '"count":1' get greeting --write-out=json
expect granted lease grant 60
expect compacted compaction 2 --physical
expect 127.0.0.1 endpoint status
expect Saved snapshot save "$work/snapshot"
expect . snapshot restore "$work/snapshot" --data-dir "$work/restored"
"$package/etcd-bin/etcdutl" hashkv "$work/snapshot" >"$work/output" 2>&1 || fail "etcdutl has failed"
expect created role add root
expect created user add root:secret
expect granted user grant-role root root
expect Enabled auth enable
expect hello get greeting --user root:secret
unset ETCDCTL_ENDPOINTS

kill "$member"
wait "$member" || fail "the member has failed while it stopped"
member=
! grep -q -e ERROR -e Exception "$work/log" || fail "the member has logged an error"

# The executable computes checksums with its own code (crc32c.c).
expect . log verify "$work/data"
"$distribution/bin/balsactl" log verify "$work/data" >"$work/output" 2>&1 || fail "Java doesn't accept the member's log"

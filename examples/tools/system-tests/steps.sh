# What chart.sh, debian.sh and check-guides share. They set $root to the repository.
export LC_ALL=C
umask 022

fail() {
  echo "FAILED: $1" >&2
  exit 1
}

usage() {
  sed -n '2,/^set /s/^# \?//p' "$0"
  exit 2
}

require() {
  ((EUID == 0)) || fail "only root can create namespaces"
  for program; do command -v "$program" >/dev/null || fail "can't find $program"; done
}

# isolate ARGUMENT...: runs the script again as process 1 of new namespaces, so that all processes, mounts and interfaces end with it.
# Returns only there, in a temporary directory, with the address 10.0.0.254, and with the output in commands.log.
isolate() {
  if (($$ != 1)); then
    work=$(mktemp -d)
    work=$work unshare --net --mount-proc --pid --kill-child "$0" "$@" || fail "the logs are in $work"
    rm -rf "$work"
    echo PASSED
    exit
  fi
  cd "$work"
  exec 3>&1 >commands.log 2>&1
  trap '(($? == 0)) || tail -n 10 commands.log >&3' EXIT
  trap 'echo "line $LINENO: $BASH_COMMAND" >&2' ERR
  trap 'exit 1' INT TERM
  export no_proxy='*' NO_PROXY='*'
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add switch up type bridge
  ip address add 10.0.0.254/24 dev switch
}

# add_host NAME ADDRESS: creates a network namespace.
add_host() {
  ip netns add "$1"
  ip link add "$1" up master switch type veth peer eth0 netns "$1"
  ip -n "$1" address add "$2/24" dev eth0
  for device in lo eth0; do ip -n "$1" link set $device up; done
}

# Writes ca.crt, and tls.crt and tls.key for the user root and these alternative names.
create_certificate() {
  local request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
  "${request[@]}" -subj /CN=ca -keyout ca.key -out ca.crt
  "${request[@]}" -subj /CN=root -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext "subjectAltName=$1"
}

step() { echo "$SECONDS s: $1" >&3; }

# Repeats a command until it succeeds.
await() {
  local deadline=$((SECONDS + 240))
  until "$@"; do
    ((SECONDS < deadline)) || fail "timeout: $*"
    sleep 2
  done
}

# block MARK SKIP PAGE...: prints the code block below "<!-- MARK -->", or the one that follows SKIP blocks later.
block() {
  awk -v mark="<!-- $1 -->" -v wanted=$((2 * $2 + 1)) '
    !column { column = index($0, mark); next }
    /^ *```/ { if (++fences > wanted) exit; next }
    fences == wanted { print substr($0, column) }' "${@:3}"
}

# example PAGES NAME [SED-SCRIPT]: prints the commands below "<!-- example:NAME -->" in the guide $guide. The script fills in placeholders.
example() {
  block "example:$2" 0 "$root/docs/${guide:-store}"/$1 |
    sed "${3-}" | grep . || fail "$1 has no example '$2'"
}

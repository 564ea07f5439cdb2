#!/bin/bash
# Runs the commands of docs/store/debian.md on three Debian systems with their own systemd, and checks the members and their data after
# each step. Needs Linux, root, and the programs listed below. Writes only to a temporary directory, which remains after a failure.
#
# usage: examples/tools/system-tests/debian.sh DIRECTORY-WITH-THE-PACKAGES
#
#   DEBIAN_ROOT   absolute path of a directory in which to keep the base system for later runs
set -Eeuo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd -P)
source "$root/examples/tools/system-tests/steps.sh"

[[ $# == 1 && -d $1 ]] || usage
packages=$(realpath "$1")
require mmdebstrap systemd-nspawn etcdctl curl ip jq openssl pgrep
version=$(dpkg-deb --field "$packages"/balsa_*_amd64.deb Version)

# Outside the namespaces: the base system needs the network, and control groups can be deleted only after their processes.
if (($$ != 1)); then
  scratch=$(mktemp -d)
  group=$(findmnt --types cgroup2 --first-only --noheadings --output TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/balsa-$$
  export group DEBIAN_ROOT=${DEBIAN_ROOT:-$scratch/debian}
  trap 'rm -rf "$scratch"; find /sys/fs/cgroup -depth -type d -regex ".*/balsa-$$\(/.*\)?" -delete' EXIT
  [[ -d $DEBIAN_ROOT ]] || unshare --mount mmdebstrap --quiet --variant=minbase \
    --include=adduser,curl,dbus,libstdc++6,systemd-sysv,etcd-server bookworm "$DEBIAN_ROOT"
fi
isolate "$@"

## The hosts 1 to 3. All have the directory /mnt/backup, and the operator's files in /root. Host 1 has a volume for its data.

boot() {
  local system=$PWD/n$1/root volume=()
  add_host "n$1" "10.0.0.$1"
  mkdir -p "n$1"/{root,changes,work,volume/lost+found}
  mount -t overlay overlay -o "volatile,lowerdir=$DEBIAN_ROOT,upperdir=n$1/changes,workdir=n$1/work" "$system"
  rm "$system/etc/systemd/system/multi-user.target.wants/etcd.service"
  echo "127.0.0.1 localhost n$1" >"$system/etc/hosts"
  echo 'APT::Get::Assume-Yes true; APT::Get::ReInstall true;' >"$system/etc/apt/apt.conf.d/unattended"
  printf '%s\n' '[Manager]' DefaultEnvironment=JAVA_OPTS=-XX:TieredStopAtLevel=1 >>"$system/etc/systemd/system.conf"
  # Stands in for the operator, who fills in the file's example.
  install /dev/stdin "$system/usr/bin/editor" <<END
#!/bin/sh
sed -i -E '/^#ETCD_(NAME|.*_URLS)=/ { s/^#//; s/=n1/=n$1/; s/10.0.0.1/10.0.0.$1/ }; s/^#(ETCD_INITIAL_CLUSTER=)/\1/' "\$1"
END
  (($1 != 1)) || volume=(--bind="$PWD/n1/volume:/var/lib/balsa")
  (
    join_group "$group/n$1"
    [[ ! -d /sys/fs/cgroup/systemd ]] || join_group "${group/unified/systemd}/n$1"
    SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=passive --boot \
      --machine="n$1" --directory="$system" --network-namespace-path="/run/netns/n$1" \
      --bind="$PWD/home:/root" --bind="$PWD/backup:/mnt/backup" "${volume[@]}"
  ) &
  inits[$1]=$(await pgrep --parent $! --exact systemd)
  await on "$1" 'systemctl is-active multi-user.target'
}

join_group() { mkdir -p "$1" && echo 0 >"$1/cgroup.procs"; }

# on HOST COMMANDS: runs them in a root shell.
on() {
  timeout 6m nsenter --target "${inits[$1]}" --all env -i -C /root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive bash -exc "$2"
}

# runbook HOST NAME [SED-SCRIPT]
runbook() {
  local commands
  commands=$(example "${page:-debian.md}" "$2" "s/VERSION/$version/; ${3-}")
  on "$1" "$commands"
}

# together FUNCTION ARGUMENT...: calls it for all hosts at the same time.
together() {
  local n pid pids=()
  for n in 1 2 3; do
    "$1" $n "${@:2}" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
}

## Checks. $writes is the number of keys that the members must have.

writes=0

# ctl HOST ARGUMENT...
ctl() { nsenter --net="/run/netns/n$1" etcdctl --command-timeout=30s "${@:2}"; }

header() { ctl "$1" get key -w fields | sed -n "s/^\"$2\" : //p"; }

# main_pid HOST UNIT
main_pid() { on "$1" "systemctl show --property=MainPID --value $2"; }

is_archived() { on 1 "set -a; . /etc/default/balsa; balsactl backup restore --dry-run --revision=$(header 1 Revision)"; }

# Checks that each member has all writes, and adds one.
expect() {
  local n
  for n in 1 2 3; do
    await on $n 'curl --silent --fail 127.0.0.1:2379/readyz'
    ctl $n get --prefix key -w json | jq -e "(.count // 0) == $writes" || fail "n$n doesn't have $writes keys"
  done
  ctl 1 member list -w json | jq -e '.members | map(.name) | sort == ["n1", "n2", "n3"]'
  ctl 1 put key$((++writes)) value
}

step "boot"
mkdir home backup
cp "$packages"/balsa*_{amd64,all}.deb home
(cd home && create_certificate IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3 && openssl rand -hex 32 >backup.key)
for n in 1 2 3; do boot $n; done

step "install"
together runbook install
expect
[[ $(on 2 'stat --printf="%U:%a " /var/lib/balsa /etc/default/balsa') == 'balsa:700 root:600 ' ]]

step "set up the backup; the restart gives the member no file through a link"
on 2 'install -D /dev/null /var/lib/secret/file; ln -s /var/lib/secret /var/lib/secret/file /var/lib/balsa/'
on 2 "nsenter --target $(main_pid 2 balsa) --mount ln /var/lib/secret/file /var/lib/balsa/hard 2>&1 | grep cross-device"
for n in 1 2 3; do
  runbook $n backup
  runbook $n writable
  on $n 'systemctl restart balsa'
done
expect
[[ $(on 2 'stat --printf="%U " /var/lib/secret{,/file} /var/lib/balsa/file') == 'root root balsa ' ]]

step "undo"
await is_archived
ctl 1 put /jobs/1 queued
good=$(header 1 Revision)
ctl 1 del /jobs/1
await is_archived
runbook 2 undo "s/81343/$good/" <<<y
ctl 1 get /jobs/1 | grep queued

step "verify"
await on 2 'set -a; . /etc/default/balsa; balsactl backup status'
runbook 2 verify

step "replace a member"
former=$(header 3 MemberID)
on 3 'systemctl disable --now balsa; rm -r /var/lib/balsa'
page=replace-member.md runbook 3 replace-member
expect
[[ $(header 3 MemberID) != "$former" ]]

step "enable TLS"
for n in 1 2 3; do runbook $n certificates; done
for n in 1 2 3; do
  runbook $n enable-tls "s/MEMBER_ID/$(printf %x "$(header $n MemberID)")/; s/10.0.0.1/10.0.0.$n/"
  expect
done
ctl 1 member list -w json | jq -e 'all(.members[] | .peerURLs[], .clientURLs[]; startswith("https:"))'
ctl 1 --endpoints=https://10.0.0.2:2379 --cacert=home/ca.crt get /jobs/1 | grep queued

step "restore"
await is_archived
join=$(on 1 'systemctl stop balsa; balsactl restore' | grep 'balsactl restore --join')
for n in 2 3; do on $n "$join"; done
on 1 'systemctl start balsa'
expect
(($(header 1 Revision) > 1000000000))

step "upgrade"
on 1 'balsactl snapshot save backup.db'
for n in 1 2 3; do
  former=$(main_pid $n balsa)
  runbook $n upgrade
  [[ $(main_pid $n balsa) != "$former" ]]
done
on 1 'balsactl upgrade finalize'
expect

step "remove and purge"
on 2 'apt remove balsa; test -e /var/lib/balsa/member/balsa/identity; grep ETCD_NAME=n2 /etc/default/balsa'
on 1 'cp backup.db /var/lib/balsa; mount --mkdir --bind /mnt/backup /var/lib/balsa/archive'
for n in 1 2; do
  runbook $n purge
  on $n 'test ! -e /usr/lib/balsa; test ! -e /var/lib/balsa/member; test ! -e /etc/default/balsa; ! curl 127.0.0.1:2379'
done
on 1 'test -s /var/lib/balsa/backup.db; ls /var/lib/balsa/archive/prod/*'
on 2 'test ! -e /var/lib/balsa; test "$(stat --format=%U /mnt/backup/prod)" = balsa'

step "balsa-etcd: an upgrade leaves etcd itself running"
on 3 'systemctl disable --now balsa; systemctl enable --now etcd'
ctl 3 put origin etcd
former=$(main_pid 3 etcd)
on 3 'apt install ./*.deb'
[[ $(main_pid 3 etcd) == "$former" ]]

step "balsa-etcd: the unit starts Balsa again after the exit code 1"
on 3 'systemctl stop etcd; chmod 500 /var/lib/etcd/default; systemctl --no-block start etcd'
await on 3 'journalctl --unit=etcd | grep status=1/FAILURE'
on 3 'chmod 700 /var/lib/etcd/default'
await on 3 'systemctl is-active etcd; test -e /var/lib/etcd/default/member/balsa'

step "balsa-etcd: an upgrade restarts Balsa, and the removal stops it"
former=$(main_pid 3 etcd)
runbook 3 upgrade 's|\.deb|& ./balsa-etcd_*.deb|'
[[ $(main_pid 3 etcd) != "$former" && $(main_pid 3 balsa) == 0 ]]
ctl 3 get origin | grep etcd
runbook 3 purge
[[ $(main_pid 3 etcd) == 0 ]]
on 3 'test ! -L /usr/bin/etcd; test -e /var/lib/etcd/default/member/balsa; ! systemctl is-enabled etcd'

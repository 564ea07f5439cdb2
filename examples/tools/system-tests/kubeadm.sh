#!/bin/bash
# Runs kubeadm's stacked control plane on three nodes with Balsa as etcd, and checks its objects after each step (see the end).
# A node is a network namespace with its own /etc/kubernetes and its own disk at /var/lib. This script stands in for the kubelets:
# it runs the commands and probes of kubeadm's manifests. Only n1 runs an API server.
# Needs Linux, root, a build, and the programs listed below. Writes only to a temporary directory, which remains after a failure.
#
# usage: examples/tools/system-tests/kubeadm.sh
#
#   KUBEBUILDER_ASSETS   a directory with Kubernetes' programs, version 1.34, if they aren't on the PATH
#   PROGRAMS             a directory with etcd, etcdctl and etcdutl to use instead of the build, such as etcd's own
#   FROM                 a directory with etcd's own programs: they create the cluster, and PROGRAMS replace them after the joins
set -Eeuo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd -P)
dist=$root/kvstore/target/dist
PATH=${KUBEBUILDER_ASSETS:+$(realpath "$KUBEBUILDER_ASSETS"):}$PATH
export LC_ALL=C no_proxy='*' NO_PROXY='*'

fail() {
  echo "FAILED: $1" >&2
  exit 1
}

# The script runs again as process 1 of new namespaces, so that all processes, mounts and interfaces end with it.
if (($$ != 1)); then
  (($# == 0)) || exec sed -n '2,/^set /s/^# \?//p' "$0"
  ((EUID == 0)) || fail "only root can create the nodes' disks"
  for program in kubeadm kube-apiserver kubectl curl ip jq mkfs.ext4 openssl xfs_io "$dist/bin/balsa"; do
    command -v "$program" >/dev/null || fail "can't find $program"
  done
  work=$(mktemp -d)
  unshare --net --mount-proc --pid --kill-child "$0" "$work" || fail "the logs are in $work"
  rm -rf "$work"
  echo PASSED
  exit
fi
work=$1
mkdir "$work/bin"
ln -s "$dist/bin/balsa" "$work/bin/etcd"
for name in etcdctl etcdutl; do ln -s "$dist/bin/balsactl" "$work/bin/$name"; done
PROGRAMS=$(realpath "${PROGRAMS:-$work/bin}")
programs=$(realpath "${FROM:-$PROGRAMS}")
ls {"$programs","$PROGRAMS"}/etcd{,ctl,utl} >/dev/null
cd "$work"
exec 3>&1 >commands.log 2>&1
trap '(($? == 0)) || tail -n 10 commands.log >&3' EXIT
trap 'echo "line $LINENO: $BASH_COMMAND" >&2' ERR
trap 'exit 1' INT TERM
export HOME=$work KUBECONFIG=$work/n1/kubernetes/super-admin.conf
declare -A pids

# Repeats a command until it succeeds. The limit is that of kubeadm's startup probes.
await() {
  local deadline=$((SECONDS + 240)) pod
  until "$@"; do
    for pod in "${!pids[@]}"; do kill -0 "${pids[$pod]}" || fail "$pod has exited: $(tail -n 5 "$pod.log")"; done
    ((SECONDS < deadline)) || fail "timeout: $*"
    sleep 0.5
  done
}

## Nodes and pods. The first argument is the node, the second the pod.

address() { echo "10.0.0.${1#n}"; }

create_nodes() {
  mount -t tmpfs tmpfs /run
  mkdir -p /run/etc/kubernetes
  mount -t overlay overlay -o lowerdir=/run/etc:/etc /etc
  ip link add switch up type bridge
  ip address add 10.0.0.254/24 dev switch
  for node in n1 n2 n3; do
    ip netns add $node
    ip link add $node up master switch type veth peer eth0 netns $node
    ip -n $node address add "$(address $node)/24" dev eth0
    for device in lo eth0; do ip -n $node link set $device up; done
    ip -n $node route add default via 10.0.0.254
    mkdir -p $node/disk $node/kubernetes/pki/etcd
    mkfs.ext4 -q $node/disk.img 4G
    mount -o loop,noinit_itable $node/disk.img $node/disk
  done
}

exec_on() {
  PATH=$programs:$PATH exec ip netns exec "$1" unshare --uts sh -ec \
    'hostname $0; mount --bind $0/kubernetes /etc/kubernetes; mount --bind $0/disk /var/lib; exec "$@"' "$@"
}

on() { (exec_on "$@"); }

read_manifest() { kubectl patch --local --filename="$1/kubernetes/manifests/$2.yaml" --patch={} --output=json >"$1/$2.json"; }

start() {
  local command
  read_manifest "$@"
  mapfile -t command < <(jq -r '.spec.containers[0].command[]' "$1/$2.json")
  exec_on "$1" "${command[@]}" >>"$1/$2.log" 2>&1 &
  pids[$1/$2]=$!
}

# Waits for the exit of a pod's process, for a pod's grace period at most.
reap() {
  timeout 30 tail --pid="${pids[$1/$2]}" -s 0.1 -f /dev/null || fail "$1/$2 hasn't exited"
  unset "pids[$1/$2]"
}

stop() {
  kill "${pids[$1/$2]}"
  reap "$@"
}

probe() {
  local url urls
  urls=$(jq -r '.spec.containers[0] | .ports[0].containerPort as $port
    | (.startupProbe, .livenessProbe, .readinessProbe).httpGet | "\(.scheme)://\(.host):\($port)\(.path)"' "$1/$2.json")
  for url in $urls; do await ip netns exec "$1" curl --silent --fail --insecure --max-time 15 --output /dev/null "$url"; done
}

# Creates the Node and its mirror pods, in which kubeadm looks up the members' addresses.
register() {
  read_manifest "$1" kube-apiserver
  jq -n --arg node "$1" '
    {apiVersion: "v1", kind: "Node", metadata: {name: $node, annotations: {"kubeadm.alpha.kubernetes.io/cri-socket": "unix:///none"}}},
    (inputs | .metadata.name += "-" + $node | .metadata.annotations["kubernetes.io/config.mirror"] = "1" | .spec.nodeName = $node)' \
    "$1"/{etcd,kube-apiserver}.json | kubectl create --validate=false --filename=-
}

start_control_plane() {
  for node in "${nodes[@]}"; do start "$node" etcd; done
  probe n1 etcd
  start n1 kube-apiserver
  probe n1 kube-apiserver
}

stop_members() { for node in "${nodes[@]}"; do stop "$node" etcd; done; }

## Objects and checks

etcdctl() {
  local pki=/etc/kubernetes/pki/etcd
  on n1 etcdctl --endpoints=https://127.0.0.1:2379 --cacert=$pki/ca.crt --cert=$pki/server.crt --key=$pki/server.key \
    --dial-timeout=30s --command-timeout=60s "$@"
}

# Arguments: the query, and options of curl.
configmaps() {
  curl --silent --show-error --fail --fail-early --max-time 60 --cacert n1/kubernetes/pki/ca.crt --cert admin.pem \
    "https://10.0.0.1:6443/api/v1/namespaces/default/configmaps?$1" "${@:2}"
}

# Creates this number of objects, until the first error, and records each as a line of the file "acknowledged".
create_objects() {
  configmaps "fieldManager=[1-$1]" --json '{"metadata": {"generateName": "object-"}, "data": {"value": "'$RANDOM'"}}' |
    jq --unbuffered -c '{metadata, data}' >>acknowledged
}

list_objects() { configmaps '' | jq -c '.items[] | {metadata, data}' | sort; }

has_acknowledged() { (($(wc -l <acknowledged) >= $1)); }

# Checks that all probes pass, writes succeed, every acknowledged object is unchanged, and all nodes are voters with the same data.
check() {
  local lost voters revision
  for node in "${nodes[@]}"; do probe "$node" etcd; done
  probe n1 kube-apiserver
  await create_objects 10
  lost=$(list_objects | comm -13 - <(sort acknowledged))
  [[ -z $lost ]] || fail "$(wc -l <<<"$lost") acknowledged objects are lost or changed"
  voters=$(etcdctl member list -w json | jq -r '[.members[] | if .isLearner then "learner" else .name end] | sort | join(" ")')
  [[ $voters == "${nodes[*]}" ]] || fail "the members are $voters, but should be ${nodes[*]}"
  revision=$(tail -n 1 acknowledged | jq -r .metadata.resourceVersion)
  await etcdctl endpoint hashkv --cluster --rev="$revision" -w json >hashes
  jq -se "last | map(.HashKV.hash) | length == ${#nodes[@]} and min == max" hashes || fail "the members' data differ: $(<hashes)"
  printf '%4d s  %-38s %4d objects on %s\n' $SECONDS "$1" "$(wc -l <acknowledged)" "$voters" >&3
}

## Steps

# Uses the first configuration that the documentation shows. kubeadm chooses flags by the tag, so etcd needs its own.
init() {
  local version
  sed -n '/^apiVersion: kubeadm/,${/^```/q;p}' "$root/docs/store/kubernetes.md" >kubeadm.yaml
  echo "kubernetesVersion: $(kubeadm version -o short)" >>kubeadm.yaml
  version=$("$programs/etcd" --version)
  [[ ${version,,} == *balsa* ]] || sed -i "s/imageTag:.*/imageTag:$(sed -n 's/^etcd Version://p' <<<"$version")/" kubeadm.yaml
  for phase in 'certs all' 'kubeconfig all' 'etcd local' 'control-plane apiserver'; do
    on n1 kubeadm init phase $phase --config=kubeadm.yaml
  done
  grep 'image: localhost/balsa/etcd:' n1/kubernetes/manifests/etcd.yaml
  sed -n 's/.*client-.*-data: //p' "$KUBECONFIG" | base64 -d >admin.pem
  nodes=(n1)
  start_control_plane
  register n1
  for phase in 'upload-config all' bootstrap-token; do on n1 kubeadm init phase $phase --config=kubeadm.yaml; done
}

# kubeadm adds a learner, writes its manifest, and promotes it as soon as the cluster permits.
join() {
  (cd n1/kubernetes && cp --parents pki/{ca,sa,front-proxy-ca,etcd/ca}.* "$work/$1/kubernetes")
  jq -n --arg file "$KUBECONFIG" \
    '{apiVersion: "kubeadm.k8s.io/v1beta4", kind: "JoinConfiguration", controlPlane: {}, discovery: {file: {kubeConfigPath: $file}}}' >join.json
  on "$1" kubeadm join phase control-plane-prepare all --config=join.json
  on "$1" kubeadm join phase etcd-join --config=join.json &
  local kubeadm=$!
  await test -s "$1/kubernetes/manifests/etcd.yaml"
  start "$1" etcd
  wait $kubeadm
  register "$1"
  nodes+=("$1")
}

replace_programs() {
  stop_members
  programs=$PROGRAMS
  for node in "${nodes[@]}"; do start "$node" etcd; done
}

# Shuts the file systems down without a flush, so that they lose the writes that weren't synced.
power_failure() {
  for _ in 1 2 3 4; do create_objects 1000000 & done
  await has_acknowledged 300
  kill -KILL "${pids[@]}"
  for node in "${nodes[@]}"; do xfs_io -x -c shutdown "$node/disk"; done
  wait
  pids=()
  for node in "${nodes[@]}"; do
    ! touch "$node/disk/file" || fail "the disk of $node still works"
    umount "$node/disk"
    mount -o loop,noinit_itable "$node/disk.img" "$node/disk"
  done
  start_control_plane
}

# Arguments: the node, the port, and the name of the certificate.
presents() {
  local file=$1/kubernetes/pki/etcd/$3
  [[ $(openssl s_client -connect "$(address "$1"):$2" -cert "$file.crt" -key "$file.key" </dev/null | openssl x509) == "$(<"$file.crt")" ]]
}

renew_certificates() {
  for node in "${nodes[@]}"; do
    cp "$node/kubernetes/pki/etcd/server.crt" old.crt
    on "$node" kubeadm certs renew all --config=kubeadm.yaml
    ! cmp old.crt "$node/kubernetes/pki/etcd/server.crt" || fail "kubeadm hasn't renewed the certificate of $node"
    await presents "$node" 2379 server
    await presents "$node" 2380 peer
  done
}

# "kubeadm upgrade" writes the same manifest as this phase, in which --initial-cluster names only the member itself.
rolling_restart() {
  for node in "${nodes[@]}"; do
    on "$node" kubeadm init phase etcd local --config=kubeadm.yaml
    stop "$node" etcd
    start "$node" etcd
    probe "$node" etcd
  done
}

backup() {
  list_objects >saved
  etcdctl snapshot save snapshot.db
  on n1 etcdutl --write-out=table snapshot status snapshot.db
}

# The arguments are flags of etcdutl, in which NODE and ADDRESS stand for those of each node.
restore() {
  local flags
  stop n1 kube-apiserver
  stop_members
  for node in "${nodes[@]}"; do
    rm -r "$node/disk/etcd"
    flags=("${@/NODE/$node}")
    on "$node" etcdutl --data-dir /var/lib/etcd snapshot restore snapshot.db "${flags[@]/ADDRESS/$(address "$node")}"
  done
  start_control_plane
  list_objects | cmp - saved || fail "the objects differ from those of the backup"
  cp saved acknowledged
}

# Removes the last node. kubeadm finds its name in the kubelet's certificate.
reset() {
  local node=${nodes[-1]}
  on "$node" kubeadm init phase kubeconfig kubelet --config=kubeadm.yaml
  on "$node" kubeadm reset phase remove-etcd-member
  reap "$node" etcd
  rmdir "$node/disk/etcd" || fail "$node couldn't join again, because its data directory contains $(ls "$node/disk/etcd")"
  unset 'nodes[-1]'
}

create_nodes
init
check "kubeadm init"
join n2
join n3
check "kubeadm join"
if [[ -n ${FROM:-} ]]; then
  replace_programs
  check "start on etcd's data directories"
fi
power_failure
check "power failure under load"
backup
renew_certificates
check "backup, kubeadm certs renew"
rolling_restart
check "rolling restart with new manifests"
restore --name=NODE --initial-advertise-peer-urls=https://ADDRESS:2380 --bump-revision=1000000000 --mark-compacted \
  --initial-cluster=n1=https://10.0.0.1:2380,n2=https://10.0.0.2:2380,n3=https://10.0.0.3:2380
check "restore of three members"
reset
reset
check "kubeadm reset"
restore
check "restore of one member without flags"

#!/bin/bash
# Takes the Helm chart through its life (see the end), and checks the members and their data after each step.
# Helm, the API server with RBAC, and the controllers are real. chart-kubelet.sh runs each pod in a network namespace, without the image.
# Needs Linux, root, a build, and the programs listed below. Writes only to a temporary directory, which remains after a failure.
#
# usage: examples/tools/system-tests/chart.sh
#
#   BALSA_SERVER   bin/balsa of a package to use instead of the build
set -Eeuo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd -P)
chart=$root/kvstore/packaging/helm/balsa
PATH=$(dirname "$(realpath "${BALSA_SERVER:-$root/kvstore/target/dist/bin/balsa}")"):$PATH
export LC_ALL=C no_proxy='*' NO_PROXY='*'

fail() {
  echo "FAILED: $1" >&2
  exit 1
}

# The script runs again as process 1 of new namespaces, so that all processes, mounts and interfaces end with it.
if (($$ != 1)); then
  (($# == 0)) || exec sed -n '2,/^set /s/^# \?//p' "$0"
  ((EUID == 0)) || fail "only root can create the pods' namespaces"
  for program in balsa helm kube-apiserver kube-controller-manager kubectl etcd etcdctl curl ip jq openssl; do
    command -v "$program" >/dev/null || fail "can't find $program"
  done
  work=$(mktemp -d)
  unshare --net --mount-proc --pid --kill-child "$0" "$work" || fail "the logs are in $work"
  rm -rf "$work"
  echo PASSED
  exit
fi
cd "$1"
exec 3>&1 >commands.log 2>&1
trap '(($? == 0)) || tail -n 10 commands.log >&3' EXIT
trap 'echo "line $LINENO: $BASH_COMMAND" >&2' ERR
trap 'exit 1' INT TERM
export HOME=$PWD KUBECONFIG=$PWD/kubeconfig JAVA_OPTS=-XX:TieredStopAtLevel=1 BALSA_HEAP=256m

step() { echo "$SECONDS s: $1" >&3; }

# Repeats a command until it succeeds.
await() {
  local deadline=$((SECONDS + 240))
  until "$@"; do
    ((SECONDS < deadline)) || fail "timeout: $*"
    sleep 2
  done
}

## Kubernetes, with the namespace "db".

# api PATH CURL-OPTION...: for polling, because kubectl needs much more CPU time.
api() { curl --silent --fail --cacert apiserver.crt --oauth2-bearer admin "https://10.0.0.254:6443/api/v1/namespaces/db/$1" "${@:2}"; }
export -f api

create_network() {
  mount -t tmpfs tmpfs /run
  mkdir -p /run/etc/balsa
  echo 'hosts: files' >/run/etc/nsswitch.conf
  echo "127.0.0.1 localhost $HOSTNAME" >/run/etc/hosts
  ip link set lo up
  ip link add switch up type bridge
  ip address add 10.0.0.254/24 dev switch
  for n in 0 1 2 3 4; do
    ip netns add balsa-$n
    ip link add balsa-$n up master switch type veth peer eth0 netns balsa-$n
    ip -n balsa-$n address add 10.0.0.1$n/24 dev eth0
    for device in lo eth0; do ip -n balsa-$n link set $device up; done
    echo "10.0.0.1$n balsa-$n.balsa-peers.db.svc balsa-$n" >>/run/etc/hosts
  done
  mount -t overlay overlay -o lowerdir=/run/etc:/etc /etc
}

start_kubernetes() {
  openssl genrsa -out accounts.key 2048
  echo admin,admin,1,system:masters >tokens
  etcd --data-dir=etcd --unsafe-no-fsync 2>etcd.log &
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=. --advertise-address=10.0.0.254 --service-cluster-ip-range=10.1.0.0/24 \
    --token-auth-file=tokens --authorization-mode=RBAC --service-account-issuer=test \
    --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key 2>apiserver.log &
  await api pods
  kubectl config set-cluster test --server=https://10.0.0.254:6443 --certificate-authority=apiserver.crt
  kubectl config set-credentials admin --token=admin
  kubectl config set-context test --cluster=test --user=admin --namespace=db
  kubectl config use-context test
  await kubectl create namespace db
  kubectl label namespace db pod-security.kubernetes.io/enforce=restricted
  kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
    --controllers=statefulset,garbagecollector,pvc-protection 2>controllers.log &
  "$root/examples/tools/system-tests/chart-kubelet.sh" >kubelet.log 2>&1 &
}

create_certificates() {
  local request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
  "${request[@]}" -subj /CN=ca -keyout ca.key -out ca.crt
  "${request[@]}" -subj /CN=root -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.balsa-peers.db.svc'
  for role in server peer client; do kubectl create secret generic balsa-$role-tls --from-file={ca.crt,tls.crt,tls.key}; done
}

## Actions and checks. $scheme is that of the members' URLs, and $writes the number of keys that they must have.

scheme=http writes=0 archive=file://$PWD/archive

release() { helm upgrade --install --reuse-values balsa "$chart" --set "$1"; }

apply() { helm template balsa "$chart" --set "$1" | kubectl apply --filename=-; }

lose_volumes() {
  kubectl delete --wait=false "${@/#/pvc/data-}"
  kubectl delete --timeout=3m "${@/#/pod/}"
}

mark_lost() { kubectl patch configmap balsa-bootstrap --patch '{"data": {"cluster-id": "lost"}}'; }

# ctl ORDINAL ARGUMENT...
ctl() { etcdctl --endpoints="$scheme://balsa-$1.balsa-peers.db.svc:2379" --cacert=ca.crt --cert=tls.crt --key=tls.key "${@:2}"; }

has_pods() { api pods | jq -e ".items | length == $1 and all(.status.conditions[0] | .type == \"Ready\" and .status == \"True\")"; }

has_members() { ctl 0 member list -w json | jq -e ".members | length == $1 and all(.name and (.peerURLs[0] | startswith(\"$scheme:\")))"; }

is_archived() { [[ $(balsactl backup restore --dry-run --from="$archive" --revision=$((writes + 1))) == *Replayed* ]]; }

# Waits for this number of ready pods and of members, checks that each has all writes, and adds one.
expect() {
  local n
  kubectl rollout status statefulset/balsa --timeout=4m
  await has_pods "$1"
  await has_members "$1"
  for ((n = 0; n < $1; n++)); do
    ctl $n get --prefix key -w json | jq -e "(.count // 0) == $writes" || fail "balsa-$n doesn't have $writes keys"
  done
  ctl 0 put key$((++writes)) value
}

step "the plain manifests are those of the chart"
mkdir packaging && cp -r "$root"/kvstore/packaging/{helm,kubernetes} packaging
packaging/kubernetes/render.sh
diff -rB "$root/kvstore/packaging/kubernetes" packaging/kubernetes

step "start Kubernetes"
create_network
start_kubernetes
create_certificates

step "install one member"
release "replicas=1,backup.url=$archive"
expect 1

step "grow to three, with a new setting, and to five"
release replicas=3,settings.ETCD_MAX_TXN_OPS=200
expect 3
release replicas=5
expect 5

step "roll back to three, and to one, which also restarts the remaining pod"
helm rollback balsa 2
expect 3
helm rollback balsa 1
expect 1

step "grow to three, on the volumes of removed members"
release replicas=3
expect 3

step "switch TLS on, and roll this back while a volume is lost"
scheme=https
release tls.enabled=true
kubectl delete pods --selector app.kubernetes.io/name=balsa,app.kubernetes.io/instance=balsa
expect 3
scheme=http
helm rollback balsa
kubectl delete --wait=false pvc/data-balsa-1
kubectl delete pods --all
expect 3

step "lose the first pod's volume"
lose_volumes balsa-0
expect 3

step "lose two volumes, and roll back during the recovery: no store starts"
release replicas=0
await has_pods 0
mark_lost
kubectl delete pvc data-balsa-{0,1}
helm rollback balsa
for n in 0 2; do await grep "says that the cluster is lost" balsa-$n.log; done

step "force a new cluster from the last volume"
release settings.ETCD_FORCE_NEW_CLUSTER=true
kubectl delete pods --all
await ctl 2 endpoint health
helm rollback balsa
kubectl delete pods --all
expect 3

step "lose all volumes, and install again: no store starts"
await is_archived
helm uninstall balsa
await has_pods 0
kubectl delete pvc --selector app.kubernetes.io/name=balsa,app.kubernetes.io/instance=balsa
apply "tls.enabled=true,backup.url=$archive"
await grep "balsa-0 can't start: the ConfigMap balsa-bootstrap records" balsa-0.log
api pods | jq -e '.items | all(.status.conditions[0].status == "False")'

step "restore the archive, with TLS and helm template"
kubectl delete statefulset balsa
await has_pods 0
mark_lost
scheme=https
apply "tls.enabled=true,backup.url=$archive,backup.restore=latest"
expect 3

step "lose the first pod's volume while backup.restore is still set"
lose_volumes balsa-0
expect 3

step "kubectl scale to zero, three and one"
kubectl scale statefulset balsa --replicas=0
await has_pods 0
for replicas in 3 1; do
  kubectl scale statefulset balsa --replicas=$replicas
  expect $replicas
done

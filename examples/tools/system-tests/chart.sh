#!/bin/bash
# Operates the Helm chart, and checks the members and their data after each step. Helm, the API server with RBAC, the controllers and
# the image are real; chart-kubelet.sh runs the pods.
# Needs Linux, root, and the programs listed below. Writes only to a temporary directory, which remains after a failure.
#
# usage: examples/tools/system-tests/chart.sh life|runbooks IMAGE.tar
#
#   life       scales and rolls back the chart, loses its volumes, and restores a survivor and the archive
#   runbooks   runs the commands of docs/store/helm.md
set -Eeuo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd -P)
chart=$root/kvstore/packaging/helm/balsa
source "$root/examples/tools/system-tests/steps.sh"

[[ $# == 2 && $1 =~ ^(life|runbooks)$ ]] || usage
[[ -f $2 ]] || fail "can't find the image $2; building it needs mmdebstrap, umoci and jq"
image=$(realpath "$2")
require helm kube-apiserver kube-controller-manager kubectl etcd etcdctl curl ip jq openssl
isolate "$@"
export HOME=$PWD KUBECONFIG=$PWD/kubeconfig

## Kubernetes, with the namespace "db".

# api PATH CURL-OPTION...: for polling, because kubectl needs much more CPU time.
api() { curl --silent --fail --cacert apiserver.crt --oauth2-bearer admin "https://10.0.0.254:6443/api/v1/namespaces/db/$1" "${@:2}"; }
export -f api

unpack_image() {
  mkdir image
  for layer in $(tar -xOf "$image" ./manifest.json | jq -r '.[0].Layers[]'); do tar -xOf "$image" "./$layer" | tar -xzC image; done
}

# The name of the clients' Service leads to the first pod.
create_network() {
  mkdir /run/etc
  echo 'hosts: files' >/run/etc/nsswitch.conf
  printf '%s\n' "127.0.0.1 localhost $HOSTNAME" '10.0.0.10 balsa.db.svc' >/run/etc/hosts
  add_host balsa-toolbox 10.0.0.20
  for n in 0 1 2 3 4; do
    add_host balsa-$n 10.0.0.1$n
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
    --controllers=statefulset,deployment,replicaset,garbagecollector,pvc-protection 2>controllers.log &
  "$root/examples/tools/system-tests/chart-kubelet.sh" >kubelet.log 2>&1 &
}

create_secrets_and_claim() {
  create_certificate 'DNS:*.balsa-peers.db.svc,DNS:balsa.db.svc'
  for role in server peer client; do kubectl create secret generic balsa-$role-tls --from-file={ca.crt,tls.crt,tls.key}; done
  kubectl create secret generic backup --from-literal=key="$(openssl rand -hex 32)"
  api persistentvolumeclaims --json \
    '{"metadata": {"name": "backup"}, "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}}'
}

# Stands in for "kubectl exec [-it] POD -- COMMAND...", which needs a kubelet.
kubectl() {
  if [[ $1 != exec ]]; then
    timeout 6m kubectl "$@"
  elif [[ $2 == -i* ]]; then
    bash "${3#deployment/}.exec" "${@:5}"
  else
    bash "${2#deployment/}.exec" "${@:4}" </dev/null
  fi
}

## Actions and checks. $scheme is that of the members' URLs, and $writes the number of keys that they must have.

scheme=http writes=0 backup=backup.existingClaim=backup,backup.keySecret=backup

release() { helm upgrade --install --reuse-values balsa "$chart" --set "$1"; }

apply() { helm template balsa "$chart" --set "$1" | kubectl apply --filename=-; }

mark_lost() { kubectl patch configmap balsa-bootstrap --patch '{"data": {"cluster-id": "lost"}}'; }

has_policy() { kubectl get networkpolicy balsa-peer-port; }

# has_former_data ORDINAL
has_former_data() { kubectl exec "balsa-$1" -- sh -c 'ls "$ETCD_DATA_DIR"/former-*/member/balsa/identity'; }

lose_volumes() {
  kubectl delete --wait=false "${@/#/pvc/data-}"
  kubectl delete --timeout=3m "${@/#/pod/}"
}

# ctl ORDINAL ARGUMENT...
ctl() { etcdctl --endpoints="$scheme://balsa-$1.balsa-peers.db.svc:2379" --cacert=ca.crt --cert=tls.crt --key=tls.key "${@:2}"; }

# lead ORDINAL: makes one of three members the leader.
lead() {
  ctl 0 --endpoints="$scheme"://balsa-{1,2}.balsa-peers.db.svc:2379 move-leader "$(ctl 0 member list | grep ", balsa-$1," | cut -d, -f1)"
}

# partition on|off: separates three pods from each other, but not from the API server.
partition() { for n in 0 1 2; do ip link set balsa-$n type bridge_slave isolated "$1"; done; }

has_pods() {
  api "pods?labelSelector=app.kubernetes.io/name=balsa" |
    jq -e ".items | length == $1 and all(.status.conditions[0] | .type == \"Ready\" and .status == \"True\")"
}

has_members() { ctl 0 member list -w json | jq -e ".members | length == $1 and all(.name and (.peerURLs[0] | startswith(\"$scheme:\")))"; }

revision() { ctl 0 get key -w json | jq .header.revision; }

is_archived() { kubectl exec balsa-0 -- balsactl backup restore --dry-run --revision="$(revision)"; }

# runbook NAME [SED-SCRIPT]
runbook() {
  local commands
  commands=$(example helm.md "$@")
  eval "$commands"
}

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

scaling() {
  step "install one member"
  release "replicas=1,$backup"
  expect 1

  step "the chart's network policy gives way to another that selects the members"
  has_policy
  kubectl create --filename=- <<<'{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}, "spec": {}}'
  if helm upgrade --reuse-values --dry-run=server balsa "$chart" | grep 'kind: NetworkPolicy'; then fail "the chart cancels a stricter policy"; fi
  kubectl delete networkpolicy deny

  step "grow to three, with a new setting, and to five"
  release replicas=3,settings.ETCD_MAX_TXN_OPS=200
  expect 3
  runbook grow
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
}

losses() {
  step "lose two volumes, and roll back during the recovery: no store starts"
  # The others must commit nothing after balsa-2 has stopped: a member that is behind the archive refuses to be restored.
  await lead 2
  partition on
  runbook compare 2>&1 | grep "(term [0-9]*, index"
  release replicas=0
  await has_pods 0
  partition off
  mark_lost
  kubectl delete pvc data-balsa-{0,1}
  helm rollback balsa
  for n in 0 2; do await grep "says that the cluster is lost" balsa-$n.log; done

  step "restore the last volume"
  source=balsa-2 runbook restore
  expect 3
  has_former_data 2

  step "lose all volumes, and install again: no store starts"
  await is_archived
  helm uninstall balsa
  await has_pods 0
  kubectl delete pvc --selector app.kubernetes.io/name=balsa,app.kubernetes.io/instance=balsa
  apply "tls.enabled=true,$backup"
  await grep "balsa-0 can't start: the ConfigMap balsa-bootstrap records" balsa-0.log
  api pods | jq -e '.items | all(.status.conditions[0].status == "False")'

  step "restore the archive, with TLS and helm template"
  kubectl delete statefulset balsa
  await has_pods 0
  mark_lost
  scheme=https
  apply "tls.enabled=true,$backup,backup.restore=latest"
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
}

runbooks() {
  local good saved cluster n

  step "install"
  runbook install "s/--set /&$backup,/"
  expect 3

  step "enable TLS"
  scheme=https
  runbook enable-tls
  expect 3

  step "undo"
  ctl 0 put /jobs/1 queued
  good=$(revision)
  ctl 0 del /jobs/1
  await is_archived
  runbook undo "s/81343/$good/" <<<y
  ctl 0 get /jobs/1 | grep queued

  step "verify"
  await kubectl exec balsa-0 -- balsactl backup status
  runbook verify

  step "replace a member"
  runbook replace-member
  expect 3

  step "upgrade"
  saved=$writes
  runbook upgrade s/VERSION/next/
  expect 3
  api pods | jq -e '.items | all(.spec.containers[0].image | endswith(":next"))'
  kubectl exec -it balsa-1 -- sh -c 'cat >backup.db && balsactl snapshot status backup.db' <backup.db
  runbook finalize

  step "lose all volumes, and restore"
  await is_archived
  lose_volumes balsa-{0,1,2}
  runbook toolbox
  runbook dry-run
  source=latest runbook restore
  expect 3
  runbook clear
  expect 3
  kubectl rollout status deployment/balsa-toolbox
  kubectl exec deployment/balsa-toolbox -- balsactl get /jobs/1 | grep queued

  step "a failed restore leaves the old cluster intact"
  cluster=$(api configmaps/balsa-bootstrap | jq -r '.data["cluster-id"]')
  source=--revision=999999 runbook restore
  await grep '^balsactl: ' balsa-0.log
  release backup.restore=
  kubectl delete pods --selector app.kubernetes.io/name=balsa
  await grep "set cluster-id to $cluster" balsa-0.log
  kubectl patch configmap balsa-bootstrap --patch "{\"data\": {\"cluster-id\": \"$cluster\"}}"
  expect 3

  step "restore the snapshot from before the upgrade onto the kept volumes, without an archive and after an interrupted upload"
  source=snapshot,backup.existingClaim=,backup.keySecret=,toolbox.enabled=false runbook restore
  head -c -100 backup.db >part.db
  runbook upload s/backup.db/part.db/
  await awk '/^waiting for the snapshot/ { n++ } END { exit n < 2 }' balsa-0.log
  runbook upload
  writes=$saved
  expect 3
  for n in 0 1 2; do has_former_data $n; done
  runbook delete-former

  step "purge: the next installation is empty"
  runbook purge
  scheme=http writes=0
  release replicas=1
  expect 1
}

step "the plain manifests are those of the chart"
mkdir packaging && cp -r "$root"/kvstore/packaging/{helm,kubernetes} packaging
packaging/kubernetes/render.sh
diff -rB "$root/kvstore/packaging/kubernetes" packaging/kubernetes

step "start Kubernetes"
unpack_image
create_network
start_kubernetes
create_secrets_and_claim
ln -s "$root/kvstore" kvstore

if [[ $1 == runbooks ]]; then
  runbooks
else
  scaling
  losses
fi

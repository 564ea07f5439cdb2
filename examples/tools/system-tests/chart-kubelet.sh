#!/bin/bash
# Stands in for the scheduler and the kubelets in chart.sh, which provides the directory, the network and the function "api".
# Runs each pod's command with its variables, volumes and service account, but with this machine's programs instead of the image.
# Reports the readiness probe, restarts a container that exits, and gives a deleted pod its grace period.
set -uo pipefail

field() { jq -r "$1" <<<"$pod"; }

# Prints the container's variables as NAME=VALUE.
variables() {
  jq -r --argjson maps "$(api configmaps)" '. as $pod
    | reduce .spec.containers[0].env[] as $variable ({}; . as $known | .[$variable.name] = ($variable
      | if .valueFrom.fieldRef then .valueFrom.fieldRef.fieldPath as $path | $pod | getpath($path | split("."))
        elif .valueFrom then .valueFrom.configMapKeyRef as $ref | $maps.items | map(select(.metadata.name == $ref.name))[0].data[$ref.key]
        else .value | gsub("\\$\\((?<name>\\w+)\\)"; $known[.name]) end))
    | to_entries[] | select(.value) | "\(.key)=\(.value)"' <<<"$pod"
}

# Puts the pod's volumes below $files, at their mount paths. A claim that is created again gets a new volume.
provide_volumes() {
  local path kind source key volume
  while read -r path kind source; do
    mkdir -p "$files$path"
    case $kind in
      persistentVolumeClaim)
        volume=volumes/$source-$(api "persistentvolumeclaims/$source" | jq -r .metadata.uid)
        mkdir -p "$volume" && mount --bind "$volume" "$files$path" ;;
      secret)
        for key in ca.crt tls.crt tls.key; do api "secrets/$source" | jq -j ".data[\"$key\"] | @base64d" >"$files$path/$key"; done ;;
      projected)
        kubectl create token "$(field .spec.serviceAccountName)" >"$files$path/token"
        field .metadata.namespace >"$files$path/namespace"
        cp apiserver.crt "$files$path/ca.crt" ;;
    esac
  done < <(field '.spec | .containers[0].volumeMounts[] as $mount | .volumes[] | select(.name == $mount.name) | del(.name)
    | to_entries[] | "\($mount.mountPath) \(.key) \(.value.claimName // .value.secretName)"')
}

start_container() {
  local environment command
  mapfile -t environment < <(variables)
  eval "command=($(field '.spec.containers[0].command | @sh'))"
  mkdir -p "$files"/{etc/balsa,var/lib,var/run}
  ip netns exec "$name" env KUBERNETES_SERVICE_HOST=10.0.0.254 KUBERNETES_SERVICE_PORT=6443 "${environment[@]}" \
    sh -ec 'for dir in /etc/balsa /var/lib /var/run; do mount --rbind $0$dir $dir; done; exec "$@"' "$files" "${command[@]}" >>"$name.log" 2>&1 &
  container=$!
}

report_readiness() {
  local now=False
  curl --silent --fail --max-time 2 --output /dev/null "$name:$probe" && now=True
  [[ $now != "$ready" ]] || return 0
  api "pods/$name/status" --request PATCH --header 'Content-Type: application/merge-patch+json' --output /dev/null --data \
    "$(jq -n --arg now $now '{status: {phase: "Running", conditions: [{type: "Ready", status: $now, lastTransitionTime: (now | todate)}]}}')" &&
    ready=$now
}

run_pod() {
  local name=$1 files=$2 pod probe container ready=
  pod=$(api "pods/$name")
  probe=$(field '.spec.containers[0] | .readinessProbe.httpGet as $get | .ports[] | select(.name == $get.port) | "\(.containerPort)\($get.path)"')
  # Only a pod on a node is deleted gracefully.
  api "pods/$name/binding" --json "{\"metadata\": {\"name\": \"$name\"}, \"target\": {\"name\": \"node\"}}" --output /dev/null || return
  provide_volumes
  start_container
  until [[ -e $files/deleted ]]; do
    kill -0 "$container" 2>/dev/null || start_container
    report_readiness
    sleep 2
  done
  kill "$container"
  timeout "$(field .spec.terminationGracePeriodSeconds)" tail --pid="$container" -s 0.2 -f /dev/null || kill -KILL "$container"
  api "pods/$name?gracePeriodSeconds=0" --request DELETE --output /dev/null
}

while sleep 1; do
  while read -r name uid deleted; do
    if [[ ! -d pods/$uid ]]; then
      mkdir -p "pods/$uid"
      run_pod "$name" "$PWD/pods/$uid" </dev/null &
    fi
    [[ $deleted == null ]] || touch "pods/$uid/deleted"
  done < <(api pods | jq -r '.items[].metadata | "\(.name) \(.uid) \(.deletionTimestamp)"')
done

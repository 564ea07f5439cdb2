#!/bin/sh
# Renders the plain manifests from the Helm chart. Run it after each change of the chart; needs helm.
set -eu
cd "$(dirname "$0")"

render() {
  directory=$1
  shift
  mkdir -p "$directory"
  {
    echo '# Rendered from kvstore/packaging/helm/balsa by render.sh. Change it with patches in your own kustomization.'
    helm template balsa ../helm/balsa --kube-version 1.27 "$@" |
      sed -e '/^# Source: /d' -e '/app.kubernetes.io\/managed-by: /d'
  } >"$directory/balsa.yaml"
}

render plain
render tls --set tls.enabled=true

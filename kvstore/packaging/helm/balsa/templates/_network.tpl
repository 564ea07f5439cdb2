{{/* Not empty unless the value is false. It is missing after "helm upgrade --reuse-values" from a chart without it. */}}
{{- define "balsa.wantsNetworkPolicy" -}}
{{ if ne (toString .Values.networkPolicy) "false" }}true{{ end }}
{{- end -}}

{{/*
The names of the other policies that already limit the connections to the members. A further policy can only admit more, so the chart
then adds none. Empty for "helm template", which can't look.
*/}}
{{- define "balsa.otherNetworkPolicies" -}}
{{- $labels := include "balsa.labels" . | fromYaml }}
{{- range (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items }}
  {{- $applies := and (has "Ingress" .spec.policyTypes) (ne .metadata.name (printf "%s-peer-port" (include "balsa.name" $))) }}
  {{- range $key, $value := dig "podSelector" "matchLabels" dict .spec }}
    {{- $applies = and $applies (hasKey $labels $key) (eq (get $labels $key) $value) }}
  {{- end }}
  {{- range dig "podSelector" "matchExpressions" list .spec }}
    {{- $found := and (hasKey $labels .key) (or (not .values) (has (get $labels .key) .values)) }}
    {{- $applies = and $applies (eq $found (has .operator (list "In" "Exists"))) }}
  {{- end }}
  {{- if $applies }} {{ .metadata.name }}{{ end }}
{{- end }}
{{- end -}}

{{- if and (include "balsa.wantsNetworkPolicy" .) (not (include "balsa.otherNetworkPolicies" .)) }}
# Only the members reach the peer port, where a caller can read and change all data.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "balsa.name" . }}-peer-port
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "balsa.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "balsa.selector" . | nindent 14 }}
      ports:
        - port: 2380
    # All other ports stay open, also those of sidecars. A network plugin without ranges reads only the first port of each.
    # If your own policies limit who reaches these pods, omit this one: policies add up, so it would admit everyone again.
    - ports:
        - port: 1
          endPort: 2378
        - port: 2379
        - port: 2381
          endPort: 65535
{{- end }}

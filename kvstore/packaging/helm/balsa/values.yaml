image:
  # The registry to which you have pushed the image, for example registry.example.com/balsa.
  repository: localhost/balsa
  # Default: the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of members: 1, 3 or 5. You can change it at any time.
replicas: 3
# The number of members with which the cluster was installed. Never change it.
initialReplicas: 3

# Additional settings of all members, by environment variable. See docs/reference/flags.md.
settings:
  ETCD_AUTO_COMPACTION_RETENTION: "0"
  # ETCD_QUOTA_BACKEND_BYTES: "8589934592"

# The heap adapts to the memory limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1536Mi

storage:
  size: 10Gi
  # Default: the default class of the Kubernetes cluster. Use fast disks: each write waits for them.
  className: ""

tls:
  enabled: false
  # Secrets with the keys tls.crt, tls.key and ca.crt, as cert-manager creates them. Members use "peer" among themselves and "server" for
  # clients; "client" is for balsactl, at the start of a pod and in jobs, and must be accepted by the CA of "server".
  serverSecret: balsa-server-tls
  peerSecret: balsa-peer-tls
  clientSecret: balsa-client-tls
  # Creates these secrets with cert-manager. Needs the name of an Issuer whose CA may sign all three.
  certManager:
    issuer: ""
    issuerKind: Issuer

# If authentication is enabled: a secret with the keys "username" and "password" of a user with the role root.
rootSecret: ""

backup:
  enabled: true
  schedule: "17 3 * * *"
  # The number of snapshots to keep.
  keep: 7
  storage:
    size: 10Gi
    className: ""

# "required" never runs two members on the same node; "preferred" allows it if there are too few nodes.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

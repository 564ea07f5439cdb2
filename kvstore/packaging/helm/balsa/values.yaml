image:
  # The registry to which you have pushed the image, for example registry.example.com/balsa.
  repository: localhost/balsa
  # Default: the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of members: usually 3 or 5, and at most 9. You can change it at any time; 0 pauses the cluster.
replicas: 3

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
  # At least four times --quota-backend-bytes, whose default is 2 GiB.
  size: 10Gi
  # Default: the default class of the Kubernetes cluster. Use fast disks: each write waits for them.
  className: ""

tls:
  enabled: false
  # Secrets with the keys tls.crt, tls.key and ca.crt, as cert-manager creates them. Members use "peer" among themselves and "server" for
  # clients; "client" is for running balsactl in a pod, and must be accepted by the CA of "server".
  serverSecret: balsa-server-tls
  peerSecret: balsa-peer-tls
  clientSecret: balsa-client-tls
  # Creates these secrets with cert-manager. Needs the name of an Issuer whose CA may sign all three.
  certManager:
    issuer: ""
    issuerKind: Issuer

# Adds a NetworkPolicy that admits only the members to the peer port, and everyone to the other ports. "helm install" and "helm upgrade" omit it
# if another policy already selects the members. With "helm template", set false in that case.
networkPolicy: true

# The continuous archive: see docs/store/backup-setup.md. Without "url" or "existingClaim", the cluster has no backup.
backup:
  # For example s3://bucket/balsa?region=eu-west-1
  url: ""
  # Instead of a URL: a PersistentVolumeClaim with the access mode ReadWriteMany, which all members mount at /backup.
  existingClaim: ""
  retention: 168h
  # A secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed if the service account has a role.
  credentialsSecret: ""
  # A secret whose key "key" encrypts the archive. Keep a copy outside this cluster.
  keySecret: ""
  # Replaces the cluster: see docs/store/helm.md#restoring. The source is the archive ("latest", or options of "balsactl restore", such as
  # --time=2026-03-01T14:30:00Z), the data of a pod (its name), or a file that you upload to the first pod ("snapshot").
  # An existing cluster needs "cluster-id: lost" in the ConfigMap RELEASE-bootstrap. Remove the value when the members are ready.
  restore: ""

# A pod without a member for running balsactl, with its own memory and scratch space. It also runs while the members can't.
toolbox:
  enabled: false
  resources:
    requests:
      cpu: 10m
      memory: 256Mi
      # Twice the size of the database.
      ephemeral-storage: 4Gi
    limits:
      memory: 1536Mi

# An existing service account for the members, for example one with a role that may use the bucket. Default: the chart creates one.
serviceAccountName: ""

# "required" never runs two members on the same node; "preferred" allows it if there are too few nodes.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

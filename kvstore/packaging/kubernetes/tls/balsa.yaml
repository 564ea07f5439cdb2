# Rendered from kvstore/packaging/helm/balsa by render.sh. Change it with patches in your own kustomization.
---
# Only the members reach the peer port, where a caller can read and change all data.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: balsa-peer-port
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: balsa
      app.kubernetes.io/instance: balsa
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: balsa
              app.kubernetes.io/instance: balsa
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

---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: balsa
      app.kubernetes.io/instance: balsa

---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
---
# The members read how many they should be, and record their bootstrap. They can change nothing else, and delete nothing.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [balsa]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [balsa-bootstrap]
    verbs: [get, update]
  # Kubernetes can't restrict a POST to one name.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: balsa
subjects:
  - kind: ServiceAccount
    name: balsa

---
# For clients: only members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
spec:
  selector:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
  ports:
    - name: client
      port: 2379
      targetPort: client
---
# For the members: a host name for each of them. Members must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: balsa-peers
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
    - name: metrics
      port: 2381
      targetPort: metrics

---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: balsa
  labels:
    app.kubernetes.io/name: balsa
    app.kubernetes.io/instance: balsa
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
spec:
  serviceName: balsa-peers
  replicas: 3
  # A member is ready only when a majority of the members is running, so they must start together.
  podManagementPolicy: Parallel
  # With "Delete", scaling to 0 would delete the data of all members.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: balsa
      app.kubernetes.io/instance: balsa
  template:
    metadata:
      labels:
        app.kubernetes.io/name: balsa
        app.kubernetes.io/instance: balsa
        app.kubernetes.io/version: "0.1.0-SNAPSHOT"
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: scratch
    spec:
      serviceAccountName: balsa
      automountServiceAccountToken: true
      enableServiceLinks: false
      # During a scale-down, a pod keeps voting for up to 90 s, until the surplus members have left. Other stops take seconds.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: balsa
                  app.kubernetes.io/instance: balsa
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: balsa
              app.kubernetes.io/instance: balsa
      containers:
        # Nothing here depends on the number of replicas, so scaling restarts no pod.
        - name: balsa
          image: localhost/balsa:0.1.0-SNAPSHOT
          imagePullPolicy: IfNotPresent
          workingDir: /tmp
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          command: [balsa]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: ETCD_NAME
              value: $(POD_NAME)
            - name: ETCD_DATA_DIR
              value: /var/lib/balsa/data
            - name: ETCD_BALSA_STATEFUL_SET
              value: balsa
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: https://$(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc:2380
            # Lets a member change its URL when TLS is switched on or off. A volume from another namespace or release is still refused.
            - name: ETCD_BALSA_MOVED_FROM
              value: http://$(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc:2380,https://$(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc:2380
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: https://$(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc:2379
            - name: ETCD_LISTEN_PEER_URLS
              value: https://0.0.0.0:2380
            - name: ETCD_LISTEN_CLIENT_URLS
              value: https://0.0.0.0:2379
            # A pod never starts without its volume, so an empty one means that the data is lost.
            - name: ETCD_BALSA_REFILL_EMPTY_DIRECTORY
              value: "true"
            - name: ETCD_LISTEN_METRICS_URLS
              value: http://0.0.0.0:2381
            - name: ETCD_CERT_FILE
              value: /etc/balsa/server/tls.crt
            - name: ETCD_KEY_FILE
              value: /etc/balsa/server/tls.key
            - name: ETCD_TRUSTED_CA_FILE
              value: /etc/balsa/server/ca.crt
            - name: ETCD_CLIENT_CERT_AUTH
              value: "true"
            - name: ETCD_PEER_CERT_FILE
              value: /etc/balsa/peer/tls.crt
            - name: ETCD_PEER_KEY_FILE
              value: /etc/balsa/peer/tls.key
            - name: ETCD_PEER_TRUSTED_CA_FILE
              value: /etc/balsa/peer/ca.crt
            - name: ETCD_PEER_CLIENT_CERT_AUTH
              value: "true"
            # The addresses of pods change, so a certificate can't contain them.
            - name: ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION
              value: "true"
            # The CA may also sign certificates for clients, and for the members of other releases.
            - name: ETCD_PEER_CERT_ALLOWED_HOSTNAME
              value: $(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc
            - name: ETCDCTL_ENDPOINTS
              value: https://$(POD_NAME).balsa-peers.$(POD_NAMESPACE).svc:2379
            - name: ETCDCTL_CACERT
              value: /etc/balsa/client/ca.crt
            - name: ETCDCTL_CERT
              value: /etc/balsa/client/tls.crt
            - name: ETCDCTL_KEY
              value: /etc/balsa/client/tls.key
            - name: ETCD_AUTO_COMPACTION_RETENTION
              value: "0"
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: 250m
              memory: 1Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/balsa
            - name: scratch
              mountPath: /tmp
            - name: client-tls
              mountPath: /etc/balsa/client
            - name: server-tls
              mountPath: /etc/balsa/server
            - name: peer-tls
              mountPath: /etc/balsa/peer
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          # Not /readyz: a new member may need a long time to copy the data, and a restart would begin again.
          # An hour, because a start completes an interrupted restore of a snapshot before it responds.
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 720
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 3
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
      volumes:
        # For balsactl's copies of the database, which must fill neither a member's volume nor its memory.
        - name: scratch
          emptyDir: {}
        - name: client-tls
          secret:
            secretName: balsa-client-tls
            defaultMode: 0440
        - name: server-tls
          secret:
            secretName: balsa-server-tls
            defaultMode: 0440
        - name: peer-tls
          secret:
            secretName: balsa-peer-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi

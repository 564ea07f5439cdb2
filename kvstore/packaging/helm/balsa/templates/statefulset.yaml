{{- if gt (int .Values.replicas) 9 }}
{{- fail "replicas must be at most 9" }}
{{- end }}
{{- if and .Values.backup.url .Values.backup.existingClaim }}
{{- fail "set either backup.url or backup.existingClaim" }}
{{- end }}
{{- if and .Values.backup.restore (not (or (regexMatch (printf "^(snapshot|%s-[0-9])" (include "balsa.name" .)) (toString .Values.backup.restore)) .Values.backup.url .Values.backup.existingClaim)) }}
{{- fail "backup.restore needs backup.url or backup.existingClaim, unless it is 'snapshot' or the name of a pod" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "balsa.name" . }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "balsa.name" . }}-peers
  replicas: {{ .Values.replicas }}
  # A member is ready only when a majority of the members is running, so they must start together.
  podManagementPolicy: Parallel
  # With "Delete", scaling to 0 would delete the data of all members.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "balsa.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "balsa.labels" . | nindent 8 }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: scratch
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Values.serviceAccountName | default (include "balsa.name" .) }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      # During a scale-down, a pod keeps voting for up to 90 s, until the surplus members have left. Other stops take seconds.
      terminationGracePeriodSeconds: 120
      {{- include "balsa.pod" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "balsa.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "balsa.selector" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "balsa.selector" . | nindent 14 }}
      containers:
        # Nothing here depends on the number of replicas, so scaling restarts no pod.
        - name: balsa
          {{- include "balsa.container" . | nindent 10 }}
          {{- if .Values.backup.restore }}
          command: [sh, -ec, {{ .Files.Get "files/restore.sh" | quote }}]
          {{- else }}
          command: [balsa]
          {{- end }}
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
              value: {{ include "balsa.name" . }}
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: {{ include "balsa.scheme" . }}://{{ include "balsa.host" . }}:2380
            {{- if not .Values.settings.ETCD_BALSA_MOVED_FROM }}
            # Lets a member change its URL when TLS is switched on or off. A volume from another namespace or release is still refused.
            - name: ETCD_BALSA_MOVED_FROM
              value: http://{{ include "balsa.host" . }}:2380,https://{{ include "balsa.host" . }}:2380
            {{- end }}
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: {{ include "balsa.scheme" . }}://{{ include "balsa.host" . }}:2379
            - name: ETCD_LISTEN_PEER_URLS
              value: {{ include "balsa.scheme" . }}://0.0.0.0:2380
            - name: ETCD_LISTEN_CLIENT_URLS
              value: {{ include "balsa.scheme" . }}://0.0.0.0:2379
            # A pod never starts without its volume, so an empty one means that the data is lost.
            - name: ETCD_BALSA_REFILL_EMPTY_DIRECTORY
              value: "true"
            - name: ETCD_LISTEN_METRICS_URLS
              value: http://0.0.0.0:2381
            {{- if .Values.tls.enabled }}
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
            {{- if not (or (hasKey .Values.settings "ETCD_PEER_CERT_ALLOWED_CN") (hasKey .Values.settings "ETCD_PEER_CERT_ALLOWED_HOSTNAME")) }}
            # The CA may also sign certificates for clients, and for the members of other releases.
            - name: ETCD_PEER_CERT_ALLOWED_HOSTNAME
              value: {{ include "balsa.host" . }}
            {{- end }}
            {{- end }}
            {{- if or .Values.backup.url .Values.backup.existingClaim }}
            - name: ETCD_BALSA_BACKUP_RETENTION
              value: {{ .Values.backup.retention | quote }}
            {{- end }}
            {{- with .Values.backup.restore }}
            - name: RESTORE_OPTIONS
              value: {{ . | quote }}
            - name: RECORDED_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: {{ include "balsa.name" $ }}-bootstrap
                  key: cluster-id
                  optional: true
            {{- end }}
            {{- /* Not the Service, which reaches only ready members. */}}
            - name: ETCDCTL_ENDPOINTS
              value: {{ if .Values.tls.enabled }}https://{{ include "balsa.host" . }}{{ else }}http://127.0.0.1{{ end }}:2379
            {{- with include "balsa.env" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- range $name, $value := .Values.settings }}
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/balsa
            {{- include "balsa.mounts" . | nindent 12 }}
            {{- if .Values.tls.enabled }}
            - name: server-tls
              mountPath: /etc/balsa/server
            - name: peer-tls
              mountPath: /etc/balsa/peer
            {{- end }}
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
            failureThreshold: {{ if .Values.backup.restore }}17280{{ else }}720{{ end }}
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
        {{- include "balsa.volumes" . | nindent 8 }}
        {{- if .Values.tls.enabled }}
        - name: server-tls
          secret:
            secretName: {{ .Values.tls.serverSecret }}
            defaultMode: 0440
        - name: peer-tls
          secret:
            secretName: {{ .Values.tls.peerSecret }}
            defaultMode: 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}

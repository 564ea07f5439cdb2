{{- if lt (int .Values.replicas) 1 }}
{{- fail "replicas must be at least 1" }}
{{- end }}
{{- if and .Values.backup.url .Values.backup.existingClaim }}
{{- fail "set either backup.url or backup.existingClaim" }}
{{- end }}
{{- with .Values.backup.restore }}
{{- if not (and (contains "--timeline=" .) (contains "--index=" .) (contains "--bump-revision=" .)) }}
{{- fail "backup.restore needs --timeline, --index and --bump-revision, so that all members get the same state: see balsactl backup restore --dry-run" }}
{{- end }}
{{- if not (or $.Values.backup.url $.Values.backup.existingClaim) }}
{{- fail "backup.restore needs backup.url or backup.existingClaim" }}
{{- end }}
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
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- include "balsa.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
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
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        # First adds a new member to the running cluster. Does nothing if the member has data. This isn't an init container, because
        # each attempt to start needs the current member list, which changes if several members join at once.
        - name: balsa
          image: {{ include "balsa.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- $start := `balsactl member join "$@" >/run/balsa/member.env; set -a; . /run/balsa/member.env; exec balsa` }}
          {{- if .Values.backup.restore }}
          command: [sh, -ec, {{ print (.Files.Get "files/restore.sh") $start | quote }}, balsa]
          {{- else }}
          command: [sh, -ec, {{ $start | squote }}, balsa]
          {{- end }}
          args:
            {{- include "balsa.connection" . | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- include "balsa.connectionEnv" . | nindent 12 }}
            - name: ETCD_NAME
              value: $(POD_NAME)
            - name: ETCD_DATA_DIR
              value: /var/lib/balsa/data
            - name: ETCD_INITIAL_CLUSTER
              value: {{ include "balsa.initialCluster" . }}
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: {{ include "balsa.scheme" . }}://$(POD_NAME).{{ include "balsa.name" . }}-peers.$(POD_NAMESPACE).svc:2380
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: {{ include "balsa.scheme" . }}://$(POD_NAME).{{ include "balsa.name" . }}-peers.$(POD_NAMESPACE).svc:2379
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
            {{- if .Values.tls.certManager.issuer }}
            # The issuer also signs certificates for clients, which must not take part in the cluster.
            - name: ETCD_PEER_CERT_ALLOWED_CN
              value: {{ include "balsa.name" . }}-peer
            {{- end }}
            {{- end }}
            {{- if or .Values.backup.url .Values.backup.existingClaim }}
            - name: ETCD_BALSA_BACKUP_URL
              value: {{ .Values.backup.url | default "file:///backup/archive" | quote }}
            - name: ETCD_BALSA_BACKUP_RETENTION
              value: {{ .Values.backup.retention | quote }}
            {{- end }}
            {{- with .Values.backup.restore }}
            - name: RESTORE_OPTIONS
              value: {{ . | quote }}
            {{- end }}
            {{- if .Values.backup.keySecret }}
            - name: ETCD_BALSA_BACKUP_KEY_FILE
              value: /etc/balsa/backup/key
            {{- end }}
            {{- range $name, $value := .Values.settings }}
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
          {{- with .Values.backup.credentialsSecret }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "balsa.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/balsa
            - name: run
              mountPath: /run/balsa
            {{- if .Values.backup.existingClaim }}
            - name: backup
              mountPath: /backup
            {{- end }}
            {{- if .Values.backup.keySecret }}
            - name: backup-key
              mountPath: /etc/balsa/backup
            {{- end }}
            {{- if .Values.tls.enabled }}
            - name: server-tls
              mountPath: /etc/balsa/server
            - name: peer-tls
              mountPath: /etc/balsa/peer
            - name: client-tls
              mountPath: /etc/balsa/client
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
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- with .Values.backup.existingClaim }}
        - name: backup
          persistentVolumeClaim:
            claimName: {{ . }}
        {{- end }}
        {{- with .Values.backup.keySecret }}
        - name: backup-key
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: server-tls
          secret:
            secretName: {{ .Values.tls.serverSecret }}
            defaultMode: 0440
        - name: peer-tls
          secret:
            secretName: {{ .Values.tls.peerSecret }}
            defaultMode: 0440
        - name: client-tls
          secret:
            secretName: {{ .Values.tls.clientSecret }}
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

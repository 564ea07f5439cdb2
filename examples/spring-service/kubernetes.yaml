apiVersion: v1
kind: Service
metadata: {name: billing-pods}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # Pods must find each other before they are ready.
  selector: {app: billing}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: billing}
spec:
  serviceName: billing-pods
  replicas: 3
  podManagementPolicy: Parallel # No pod is ready before the bootstrap, which needs all three.
  minReadySeconds: 75 # DNS caches must forget the old address before the next pod is updated.
  selector:
    matchLabels: {app: billing}
  template:
    metadata:
      labels: {app: billing}
    spec:
      securityContext: {fsGroup: 1000}
      containers:
        - name: billing
          image: billing # your image
          volumeMounts: [{name: data, mountPath: /data}]
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: 8080}
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: 8080}
            initialDelaySeconds: 60
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: billing}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: billing}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: billing}
spec:
  podSelector:
    matchLabels: {app: billing}
  ingress:
    - ports: [{port: 8080}]
    - ports: [{port: 2380}] # Without TLS, Balsa trusts whatever reaches this port.
      from:
        - podSelector:
            matchLabels: {app: billing}

# Needs the secrets balsa-server-tls, balsa-peer-tls and balsa-client-tls: see docs/store/helm.md#tls.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - balsa.yaml
# Your registry, to which you have pushed the image:
images:
  - name: localhost/balsa
    newName: localhost/balsa
    newTag: 0.1.0-SNAPSHOT

# Three members, the same objects as the Helm chart makes (a test compares them). Use an overlay: `single` or `ha`.
# First build the image, and create the Secrets inquisitor-secrets, inquisitor-cluster and inquisitor-ledger.
# docs/tutorials/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inquisitor-system
resources:
  - namespace.yaml
  - configmap.yaml
  - manifests.yaml
  - serviceaccount.yaml
  - statefulset.yaml
  - service.yaml
  - networkpolicy.yaml
images:
  - name: ghcr.io/wadelabs/inquisitor
    newTag: v0.1.0

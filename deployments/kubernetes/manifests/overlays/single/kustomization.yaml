# One member, for trials and for work that can wait while a node is down.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inquisitor-system
resources:
  - ../../base
replicas:
  - name: inquisitor
    count: 1
patches:
  - target: { kind: ConfigMap, name: inquisitor-config }
    patch: |
      - op: replace
        path: /data/RAFT_PEERS
        value: inquisitor-0.inquisitor-headless:4321
  # There is nobody to hand leadership to.
  - target: { kind: StatefulSet, name: inquisitor }
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/lifecycle/preStop/exec/command/2
        value: sleep 5

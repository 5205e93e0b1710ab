# What the guide has somebody do for a cluster that was lost: write a backup into the first member's claim. IMAGE is the host's.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-inquisitor-0, namespace: inquisitor-system}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: restore, namespace: inquisitor-system}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: restore
      image: IMAGE
      args: [backup, restore, /load/monday.tar, --data-dir, /app/data, --resume]
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: data, mountPath: /app/data}
        - {name: load, mountPath: /load}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-inquisitor-0}
    - name: load
      persistentVolumeClaim: {claimName: load}
    - name: tmp
      emptyDir: {}

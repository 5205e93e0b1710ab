apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: inquisitor
  namespace: inquisitor-system
  labels:
    app: inquisitor
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: inquisitor
spec:
  serviceName: inquisitor-headless
  replicas: 3
  # Pods start at once, because a member becomes ready only when a majority is running.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  # Time for a member to catch up before the next one is restarted.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: inquisitor
      app.kubernetes.io/instance: inquisitor
      app.kubernetes.io/component: member
  template:
    metadata:
      labels:
        app: inquisitor
        app.kubernetes.io/name: inquisitor
        app.kubernetes.io/instance: inquisitor
        app.kubernetes.io/component: member
    spec:
      serviceAccountName: inquisitor
      automountServiceAccountToken: false
      # Kubernetes would set INQUISITOR_PORT and the like for the Service of this name.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
      # preStop (at most 20 s for the hand-over, 5 s for the endpoints), the host's own shutdown, and 10 s to spare.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: inquisitor
              app.kubernetes.io/instance: inquisitor
              app.kubernetes.io/component: member
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: inquisitor
              app.kubernetes.io/instance: inquisitor
              app.kubernetes.io/component: member
      containers:
        - name: inquisitor
          image: ghcr.io/wadelabs/inquisitor:v0.1.0
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/inquisitor, serve]
          ports:
            - name: http
              containerPort: 8000
            - name: raft
              containerPort: 4321
          envFrom:
            - configMapRef:
                name: inquisitor-config
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: RAFT_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: API_KEY
              valueFrom:
                secretKeyRef:
                  key: api-key
                  name: inquisitor-secrets
            - name: PREVIOUS_API_KEY
              valueFrom:
                secretKeyRef:
                  key: previous-api-key
                  name: inquisitor-secrets
                  optional: true
            - name: CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  key: cluster-secret
                  name: inquisitor-cluster
            - name: PREVIOUS_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  key: previous-cluster-secret
                  name: inquisitor-cluster
                  optional: true
            - name: LEDGER_KEY
              valueFrom:
                secretKeyRef:
                  key: ledger-key
                  name: inquisitor-ledger
                  optional: true
            # Without this Secret, the members make a key and keep it in their data directories.
            - name: SECRETS_KEY
              valueFrom:
                secretKeyRef:
                  key: secrets-key
                  name: inquisitor-saved-secrets
                  optional: true
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  # Hand leadership over, so that stopping costs no election; then wait until no traffic comes any more.
                  - INQUISITOR_KEY="$API_KEY" inquisitor --server http://127.0.0.1:8000 raft transfer-leader --wait 20s || true; sleep 5
          startupProbe:
            httpGet:
              path: /health
              port: http
              scheme: HTTP
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /health
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /ready
              port: http
              scheme: HTTP
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            limits:
              cpu: 1000m
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /app/data
            - name: artifacts
              mountPath: /app/artifacts
            - name: manifests
              mountPath: /app/manifests
              readOnly: true
            - name: cache
              mountPath: /var/cache/inquisitor
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: manifests
          configMap:
            name: inquisitor-manifests
        - name: cache
          emptyDir:
            sizeLimit: 4Gi
        - name: tmp
          emptyDir:
            sizeLimit: 1Gi
  # Kubernetes never lets these change, so they hold nothing that a new version of the chart would change.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: inquisitor
          app.kubernetes.io/instance: inquisitor
          app.kubernetes.io/component: member
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: artifacts
        labels:
          app.kubernetes.io/name: inquisitor
          app.kubernetes.io/instance: inquisitor
          app.kubernetes.io/component: member
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi

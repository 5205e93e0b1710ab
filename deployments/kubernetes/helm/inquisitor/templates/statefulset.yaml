{{- include "inquisitor.defaults" . }}
{{- $name := include "inquisitor.fullname" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicaCount }}
  # Pods start at once, because a member becomes ready only when a majority is running.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  # Time for a member to catch up before the next one is restarted.
  minReadySeconds: 10
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .Values.persistence.retention.whenDeleted }}
    whenScaled: {{ .Values.persistence.retention.whenScaled }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "inquisitor.members" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "inquisitor.podLabels" (dict "root" . "component" "member" "labels" .Values.podLabels) | nindent 8 }}
      annotations:
        # Read at the start, so a change restarts the members one by one. What the chart generates never changes, and
        # secrets for manifests are read from their files at each use.
        checksum/settings: {{ include "inquisitor.memberSettings" . | sha256sum }}
        checksum/keys: {{ list .Values.secrets.apiKey (default "" .Values.secrets.previousApiKey) | toJson | sha256sum }}
        checksum/cluster-secret: {{ (include "inquisitor.clusterSecret" . | fromYaml).checksum }}
        {{- with (default dict .Values.ledger).key }}
        checksum/ledger-key: {{ sha256sum . }}
        {{- end }}
        {{- if .Values.api.enabled }}
        checksum/worker-secret: {{ (include "inquisitor.workerSecret" . | fromYaml).checksum }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "inquisitor.serviceAccount" . }}
      {{- include "inquisitor.podBasics" . | nindent 6 }}
      # preStop (at most 20 s for the hand-over, 5 s for the endpoints), the host's own shutdown, and 10 s to spare.
      terminationGracePeriodSeconds: {{ add .Values.shutdown.timeoutSeconds 35 }}
      topologySpreadConstraints:
        {{- include "inquisitor.spread" (dict "selector" (include "inquisitor.members" .) "whenUnsatisfiable" .Values.topologySpread.whenUnsatisfiable) | nindent 8 }}
      {{- include "inquisitor.given" (pick .Values "priorityClassName" "nodeSelector" "tolerations" "affinity") | indent 6 }}
      {{- if or .Values.restore.enabled .Values.initContainers }}
      initContainers:
        {{- if .Values.restore.enabled }}
        {{- include "inquisitor.awaitRestore" . | nindent 8 }}
        {{- end }}
        {{- with .Values.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: inquisitor
          {{- include "inquisitor.containerBasics" . | nindent 10 }}
          command: [/usr/local/bin/inquisitor, serve]
          {{- with .Values.plugins.references }}
          args:
            {{- range . }}
            - {{ printf "--plugin=%s" . | quote }}
            {{- end }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8000
            - name: raft
              containerPort: 4321
          envFrom:
            - configMapRef:
                name: {{ $name }}-config
            {{- with .Values.envFrom }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            {{- include "inquisitor.memberEnv" . | nindent 12 }}
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  {{- if gt (int .Values.replicaCount) 1 }}
                  # Hand leadership over, so that stopping costs no election; then wait until no traffic comes any more.
                  {{- if .Values.http.tls.existingSecret }}
                  - INQUISITOR_KEY="$API_KEY" inquisitor --server https://localhost:8000 --ca-file /app/http-tls/ca.crt raft transfer-leader --wait 20s || true; sleep 5
                  {{- else }}
                  - INQUISITOR_KEY="$API_KEY" inquisitor --server http://127.0.0.1:8000 raft transfer-leader --wait 20s || true; sleep 5
                  {{- end }}
                  {{- else }}
                  - sleep 5
                  {{- end }}
          {{- include "inquisitor.probes" (dict "root" . "given" .Values.probes) | nindent 10 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: {{ include "inquisitor.dataDir" . }}
            - name: artifacts
              mountPath: {{ include "inquisitor.artifactDir" . }}
            {{- include "inquisitor.hostMounts" . | nindent 12 }}
            {{- with .Values.plugins }}
            {{- if or .image .existingClaim .existingConfigMap }}
            - name: plugins
              mountPath: /app/plugins
              readOnly: true
            {{- end }}
            {{- if .pullSecret }}
            - name: registries
              mountPath: /app/registries
              readOnly: true
            {{- end }}
            {{- end }}
            {{- if .Values.raft.tls.existingSecret }}
            - name: raft-tls
              mountPath: /app/raft-tls
              readOnly: true
            {{- end }}
        {{- with .Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "inquisitor.hostVolumes" . | nindent 8 }}
        {{- with .Values.plugins }}
        {{- if or .image .existingClaim .existingConfigMap }}
        {{- include "inquisitor.volume" (dict "name" "plugins" "source" .) | nindent 8 }}
        {{- end }}
        {{- with .pullSecret }}
        - name: registries
          secret:
            secretName: {{ . | quote }}
            defaultMode: 0440
            items: [{key: .dockerconfigjson, path: config.json}]
        {{- end }}
        {{- end }}
        {{- with .Values.raft.tls.existingSecret }}
        - name: raft-tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.persistence.size }}
        - name: artifacts
          emptyDir:
            sizeLimit: {{ .Values.persistence.artifacts.size }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  # Kubernetes never lets these change, so they hold nothing that a new version of the chart would change.
  volumeClaimTemplates:
    {{- range $claim := list (dict "name" "data" "size" .Values.persistence.size "class" .Values.persistence.storageClass) (dict "name" "artifacts" "size" .Values.persistence.artifacts.size "class" (default .Values.persistence.storageClass .Values.persistence.artifacts.storageClass)) }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $claim.name }}
        labels:
          {{- include "inquisitor.members" $ | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- if eq $claim.class "-" }}
        storageClassName: ""
        {{- else if $claim.class }}
        storageClassName: {{ $claim.class }}
        {{- end }}
        resources:
          requests:
            storage: {{ $claim.size }}
    {{- end }}
  {{- end }}

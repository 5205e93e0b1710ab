{{- include "inquisitor.defaults" . }}
{{- if .Values.restore.enabled }}
{{- $name := include "inquisitor.fullname" . }}
{{- $env := list
  (dict "name" "SERVICE" "value" $name)
  (dict "name" "DATA_DIR" "value" "/data")
  (dict "name" "BACKUP_DIR" "value" "/backups")
  (dict "name" "PURPOSE" "value" (default "" .Values.restore.purpose))
  (dict "name" "FILE" "value" (default "" .Values.restore.file)) }}
{{- /* The first member's pod waits with the same ReadWriteOnce claim, so both must be on one node. */}}
{{- $first := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" (printf "%s-0" $name))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
spec:
  backoffLimit: 1
  template:
    {{- include "inquisitor.jobPod" (dict "root" . "component" "restore" "script" "restore" "env" $env
      "affinity" (dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $first)))
      "mounts" (list (dict "name" "data" "mountPath" "/data") (dict "name" "backups" "mountPath" "/backups" "readOnly" true))
      "volumes" (list
        (dict "name" "data" "persistentVolumeClaim" (dict "claimName" (printf "data-%s-0" $name)))
        (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" (default (include "inquisitor.backupClaim" .) .Values.restore.existingClaim))))) | nindent 4 }}
{{- end }}

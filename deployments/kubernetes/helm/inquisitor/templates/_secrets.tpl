{{/* What the cluster has in a Secret: `data` and `annotations`. Call with root, name. */}}
{{- define "inquisitor.installedSecret" -}}
{{- $there := lookup "v1" "Secret" .root.Release.Namespace .name -}}
{{- toYaml (dict "data" (dig "data" dict $there) "annotations" (dig "metadata" "annotations" dict $there)) -}}
{{- end -}}

{{/* "true" if every pod of the release runs with a checksum. A failed upgrade can have changed a Secret and no workload, so a
     finished rollout alone proves nothing. Call with root, annotation, checksum. */}}
{{- define "inquisitor.rolledOut" -}}
{{- $name := include "inquisitor.fullname" .root -}}
{{- $workloads := list (lookup "apps/v1" "StatefulSet" .root.Release.Namespace $name) -}}
{{- if eq .annotation "checksum/worker-secret" -}}
{{- $workloads = append $workloads (lookup "apps/v1" "Deployment" .root.Release.Namespace (printf "%s-api" $name)) -}}
{{- end -}}
{{- $done := true -}}
{{- range compact $workloads -}}
{{- if or
  (ne (dig "spec" "template" "metadata" "annotations" $.annotation "" .) $.checksum)
  (ne (int (dig "status" "observedGeneration" 0 .)) (int .metadata.generation))
  (ne (int (dig "status" "updatedReplicas" 0 .)) (int (dig "status" "replicas" 0 .))) -}}
{{- $done = false -}}
{{- end -}}
{{- end -}}
{{- if $done }}true{{ end -}}
{{- end -}}

{{/* The state of a secret that can be rotated: `current` (empty if it must be generated) and `previous` in base64, and the
     `checksum` that restarts pods. Call with root, name, key, value (its name in the values), given, previous, managed. */}}
{{- define "inquisitor.rotation" -}}
{{- $current := default "" .given | b64enc -}}
{{- $previous := default "" .previous | b64enc -}}
{{- if .managed -}}
{{- $there := include "inquisitor.installedSecret" . | fromYaml -}}
{{- $installed := get $there.data .key -}}
{{- $former := get $there.data (printf "previous-%s" .key) -}}
{{- $current = default $installed $current -}}
{{- if and $installed (not $previous) -}}
{{- $annotation := printf "checksum/%s" .key -}}
{{- $unfinished := false -}}
{{- if $former -}}
{{- $unfinished = not (include "inquisitor.rolledOut" (dict "root" .root "annotation" $annotation "checksum" (get $there.annotations $annotation))) -}}
{{- end -}}
{{- if ne $current $installed -}}
{{- if and $unfinished (ne $current $former) -}}
{{- fail (printf "%s changes again, but some pods still have only the secret before the last change. Finish that rollout first, or go back to that secret" .value) -}}
{{- end -}}
{{- $previous = $installed -}}
{{- else if $unfinished -}}
{{- $previous = $former -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml (dict "current" $current "previous" $previous "checksum" (list (default "" .given) $previous | toJson | sha256sum)) -}}
{{- end -}}

{{- define "inquisitor.clusterSecret" -}}
{{- $raft := .Values.raft -}}
{{- include "inquisitor.rotation" (dict "root" . "name" (include "inquisitor.clusterSecretName" .) "key" "cluster-secret" "value" "raft.clusterSecret"
  "given" $raft.clusterSecret "previous" $raft.previousClusterSecret "managed" (not (or $raft.existingSecret $raft.tls.existingSecret))) -}}
{{- end -}}

{{- define "inquisitor.workerSecret" -}}
{{- $api := .Values.api -}}
{{- include "inquisitor.rotation" (dict "root" . "name" (include "inquisitor.workerSecretName" .) "key" "worker-secret" "value" "api.workerSecret"
  "given" $api.workerSecret "previous" $api.previousWorkerSecret "managed" (and $api.enabled (not $api.existingSecret))) -}}
{{- end -}}

{{/* A Secret of the chart. Call with root, name, key, random (the text to use if there is none yet), state (as from
     "inquisitor.rotation"), more (entries in plain text), remedy (the value that names a Secret of one's own), and
     keep (whether the Secret outlives the release, as the volumes and the backups do).

     Without a cluster (helm template, Argo CD) nothing tells the first rendering from a later one, and each generates another
     value. Such a Secret is immutable, so that Kubernetes refuses the second value instead of locking everybody out. Listing
     Secrets gives a list object even in an empty namespace, and nothing without a cluster. */}}
{{- define "inquisitor.secret" -}}
{{- $blind := false -}}
{{- if not .state.current }}{{ $blind = not (lookup "v1" "Secret" .root.Release.Namespace "") }}{{ end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" .root | nindent 4 }}
  {{- if or $blind .state.checksum .keep }}
  annotations:
    {{- if .keep }}
    helm.sh/resource-policy: keep
    {{- end }}
    {{- with .state.checksum }}
    checksum/{{ $.key }}: {{ . }}
    {{- end }}
    {{- if $blind }}
    argocd.argoproj.io/sync-options: Prune=false
    kubernetes.io/description: >-
      Generated without access to the cluster, and immutable so that the next rendering cannot replace it.
      To keep using it, set the chart value {{ .remedy }} to {{ .name }}.
    {{- end }}
  {{- end }}
type: Opaque
{{- if $blind }}
immutable: true
{{- end }}
data:
  {{ .key }}: {{ default (b64enc .random) .state.current | quote }}
  {{- with .state.previous }}
  previous-{{ $.key }}: {{ quote . }}
  {{- end }}
  {{- range $name, $value := .more }}
  {{ $name }}: {{ $value | b64enc | quote }}
  {{- end }}
{{- end -}}

{{/* Name of the chart's objects. Short enough for "-headless" and the pods' numbers within 63 characters. */}}
{{- define "inquisitor.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "inquisitor.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/* What tells this release's objects from others'. */}}
{{- define "inquisitor.selector" -}}
app.kubernetes.io/name: {{ include "inquisitor.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/* What services, policies and budgets select: members, and never a test's pod. */}}
{{- define "inquisitor.members" -}}
{{ include "inquisitor.selector" . }}
app.kubernetes.io/component: member
{{- end -}}

{{- define "inquisitor.workers" -}}
{{ include "inquisitor.selector" . }}
app.kubernetes.io/component: api
{{- end -}}

{{/* Labels of objects. */}}
{{- define "inquisitor.labels" -}}
{{- with .Values.commonLabels }}
{{- toYaml . }}
{{ end -}}
app: inquisitor
{{ include "inquisitor.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: inquisitor
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* Labels of an object that has some of its own. Call with root, labels. */}}
{{- define "inquisitor.labelsWith" -}}
{{- mergeOverwrite (include "inquisitor.labels" .root | fromYaml) (default dict .labels) | toYaml -}}
{{- end -}}

{{/* Labels of a pod. They hold no version, so that a new chart alone restarts nothing. Call with root, component, labels. */}}
{{- define "inquisitor.podLabels" -}}
{{- $own := merge (dict "app" "inquisitor" "app.kubernetes.io/component" .component) (include "inquisitor.selector" .root | fromYaml) -}}
{{- mergeOverwrite dict (default dict .root.Values.commonLabels) (default dict .labels) $own | toYaml -}}
{{- end -}}

{{- define "inquisitor.image" -}}
{{- $repository := .Values.image.repository -}}
{{- with (default dict .Values.global).imageRegistry -}}
{{- /* As for Docker, the first part of a name is a registry if it has a dot or a port, or is localhost. */ -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") -}}
{{- end -}}
{{- $tagged := printf "%s:%s" $repository (default (printf "v%s" .Chart.AppVersion) .Values.image.tag) -}}
{{- if .Values.image.digest }}{{ printf "%s@%s" $tagged .Values.image.digest }}{{ else }}{{ $tagged }}{{ end -}}
{{- end -}}

{{- define "inquisitor.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "inquisitor.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "inquisitor.secretName" -}}
{{- default (printf "%s-secrets" (include "inquisitor.fullname" .)) .Values.secrets.existingSecret -}}
{{- end -}}

{{- define "inquisitor.clusterSecretName" -}}
{{- default (printf "%s-cluster" (include "inquisitor.fullname" .)) .Values.raft.existingSecret -}}
{{- end -}}

{{- define "inquisitor.workerSecretName" -}}
{{- default (printf "%s-worker" (include "inquisitor.fullname" .)) .Values.api.existingSecret -}}
{{- end -}}

{{/* `helm upgrade --reuse-values` can leave the section `ledger` out. */}}
{{- define "inquisitor.ledgerSecretName" -}}
{{- default (printf "%s-ledger" (include "inquisitor.fullname" .)) (default dict .Values.ledger).existingSecret -}}
{{- end -}}

{{- define "inquisitor.savedSecretsName" -}}
{{- default (printf "%s-saved-secrets" (include "inquisitor.fullname" .)) (default dict .Values.savedSecrets).existingSecret -}}
{{- end -}}

{{/* Not empty if the value `env` supplies the key for saved secrets. */}}
{{- define "inquisitor.envHasSecretsKey" -}}
{{- range .Values.env }}{{ if regexMatch "^SECRETS_KEY(_FILE)?$" .name }}true{{ end }}{{ end -}}
{{- end -}}

{{- define "inquisitor.backupClaim" -}}
{{- default (printf "%s-backup" (include "inquisitor.fullname" .)) .Values.backup.existingClaim -}}
{{- end -}}

{{/* Addresses of all members: the first label of each is the member's name. */}}
{{- define "inquisitor.peers" -}}
{{- $name := include "inquisitor.fullname" . -}}
{{- $peers := list -}}
{{- range $member := until (int .Values.replicaCount) -}}
{{- $peers = append $peers (printf "%s-%d.%s-headless:4321" $name $member $name) -}}
{{- end -}}
{{- join "," $peers -}}
{{- end -}}

{{/* The tenant of each namespace that the controller follows. */}}
{{- define "inquisitor.followed" -}}
{{- toYaml (default (dict .Release.Namespace "default") .Values.controller.namespaces) -}}
{{- end -}}

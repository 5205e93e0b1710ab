{{/* A setting that is a folder: what `env` says, else the chart's own. Call with root, name, own. */}}
{{- define "inquisitor.folder" -}}
{{- $folder := .own -}}
{{- $name := .name -}}
{{- range .root.Values.env }}{{ if eq .name $name }}{{ $folder = .value }}{{ end }}{{ end -}}
{{- $folder -}}
{{- end -}}

{{- define "inquisitor.dataDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "DATA_DIR" "own" "/app/data") }}{{ end -}}
{{- define "inquisitor.artifactDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "ARTIFACT_DIR" "own" "/app/artifacts") }}{{ end -}}
{{- define "inquisitor.manifestDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "MANIFEST_DIR" "own" "/app/manifests") }}{{ end -}}
{{- define "inquisitor.substrateDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "SUBSTRATE_DIR" "own" "/app/substrate") }}{{ end -}}
{{- define "inquisitor.secretDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "INQUISITOR_SECRET_DIR" "own" "/app/secrets") }}{{ end -}}
{{- define "inquisitor.cacheDir" }}{{ include "inquisitor.folder" (dict "root" . "name" "INQUISITOR_CACHE_DIR" "own" "/var/cache/inquisitor") }}{{ end -}}

{{/* Settings of members and workers alike. */}}
{{- define "inquisitor.sharedSettings" -}}
{{- $name := include "inquisitor.fullname" . -}}
LOG_LEVEL: {{ .Values.logging.level | quote }}
LOG_FORMAT: {{ .Values.logging.format | quote }}
MANIFEST_DIR: "/app/manifests"
INQUISITOR_CACHE_DIR: "/var/cache/inquisitor"
HTTP_LISTEN: "0.0.0.0:8000"
RAFT_PEERS: {{ include "inquisitor.peers" . | quote }}
{{- /* Plugins must not reach the release's Services or the Kubernetes API. */}}
{{- $own := list $name (printf "%s-metrics" $name) "kubernetes.default" }}
{{- if .Values.api.enabled }}
{{- $own = concat $own (list (printf "%s-members" $name) (printf "%s-headless" $name) (printf "%s-api-metrics" $name)) }}
{{- end }}
OWN_NAMES: {{ join "," $own | quote }}
SHUTDOWN_TIMEOUT: "{{ .Values.shutdown.timeoutSeconds }}s"
{{- with .Values.substrate }}
{{- if or .existingClaim .existingConfigMap }}
SUBSTRATE_DIR: "/app/substrate"
{{- end }}
{{- end }}
{{- with .Values.secrets.allow }}
INQUISITOR_SECRET_DIR: "/app/secrets"
ALLOW_SECRETS: {{ keys . | sortAlpha | join "," | quote }}
{{- end }}
{{- if .Values.http.tls.existingSecret }}
HTTP_TLS_CERT: "/app/http-tls/tls.crt"
HTTP_TLS_KEY: "/app/http-tls/tls.key"
{{- end }}
{{- if (default dict .Values.certificateAuthorities).existingConfigMap }}
SSL_CERT_FILE: "/app/certificate-authorities/ca.crt"
{{- end }}
{{- with .Values.telemetry.otlpEndpoint }}
OTEL_EXPORTER_OTLP_ENDPOINT: {{ . | quote }}
{{- end }}
{{- end -}}

{{- define "inquisitor.memberSettings" -}}
{{ include "inquisitor.sharedSettings" . }}
DATA_DIR: "/app/data"
ARTIFACT_DIR: "/app/artifacts"
RAFT_LISTEN: "0.0.0.0:4321"
RAFT_REJOIN: "true"
STRICT_READINESS: "true"
{{- if .Values.holdDataFormat }}
HOLD_DATA_FORMAT: "true"
{{- end }}
{{- with .Values.externalUrl }}
EXTERNAL_URL: {{ . | quote }}
{{- end }}
{{- with (default dict .Values.oidc) }}
{{- if .issuer }}
OIDC_ISSUER: {{ .issuer | quote }}
OIDC_CLIENT_ID: {{ .clientId | quote }}
OIDC_ROLES: {{ join "," .roles | quote }}
{{- with .rolesClaim }}
OIDC_ROLES_CLAIM: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.api.enabled }}
MAX_STEPS: {{ int .Values.api.maxStepsOnMembers | quote }}
{{- end }}
{{- with .Values.plugins }}
{{- if or .image .existingClaim .existingConfigMap }}
INQUISITOR_PLUGIN_DIR: "/usr/local/lib/inquisitor/plugins:/app/plugins"
{{- end }}
{{- if .pullSecret }}
DOCKER_CONFIG: /app/registries
{{- end }}
{{- end }}
{{- if .Values.raft.tls.existingSecret }}
RAFT_TLS_CA: "/app/raft-tls/ca.crt"
RAFT_TLS_CERT: "/app/raft-tls/tls.crt"
RAFT_TLS_KEY: "/app/raft-tls/tls.key"
{{- end }}
{{- end -}}

{{/* Variables that a worker must not have, or has no use for. */}}
{{- define "inquisitor.memberOnly" -}}
^((PREVIOUS_)?(API_KEY|CLUSTER_SECRET)(_FILE)?|(LEDGER|SECRETS)_KEY(_FILE)?|OIDC_.*|RAFT_(TLS_.*|LISTEN|NODE_ID|REJOIN|ELECTION_TIMEOUT)|DATA_DIR|ARTIFACT_DIR|INQUISITOR_PLUGIN_DIR|STRICT_READINESS|HOLD_DATA_FORMAT|HOST_ROLE)$
{{- end -}}

{{/* A list of variables without those that a second list names, and then the second list. Call with both lists. */}}
{{- define "inquisitor.override" -}}
{{- $given := default list (last .) -}}
{{- $names := list -}}
{{- range $given }}{{ $names = append $names .name }}{{ end -}}
{{- $env := list -}}
{{- range first . }}{{ if not (has .name $names) }}{{ $env = append $env . }}{{ end }}{{ end -}}
{{- toYaml (concat $env $given) -}}
{{- end -}}

{{- define "inquisitor.podIdentity" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
{{- end -}}

{{/* A secret and, while it is being rotated, its former value. Call with variable, secret, key. */}}
{{- define "inquisitor.credential" -}}
- name: {{ .variable }}
  valueFrom:
    secretKeyRef:
      name: {{ .secret }}
      key: {{ .key }}
- name: PREVIOUS_{{ .variable }}
  valueFrom:
    secretKeyRef:
      name: {{ .secret }}
      key: previous-{{ .key }}
      optional: true
{{- end -}}

{{- define "inquisitor.workerCredential" -}}
{{ include "inquisitor.credential" (dict "variable" "WORKER_SECRET" "secret" (include "inquisitor.workerSecretName" .) "key" "worker-secret") }}
{{- end -}}

{{/* Environment that differs between members or is secret. */}}
{{- define "inquisitor.memberIdentity" -}}
{{ include "inquisitor.podIdentity" . }}
- name: RAFT_NODE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{ include "inquisitor.credential" (dict "variable" "API_KEY" "secret" (include "inquisitor.secretName" .) "key" "api-key") }}
{{- if not .Values.raft.tls.existingSecret }}
{{ include "inquisitor.credential" (dict "variable" "CLUSTER_SECRET" "secret" (include "inquisitor.clusterSecretName" .) "key" "cluster-secret") }}
{{- end }}
- name: LEDGER_KEY
  valueFrom:
    secretKeyRef:
      name: {{ include "inquisitor.ledgerSecretName" . }}
      key: ledger-key
      {{- /* The chart does not always create this Secret: see secrets.yaml. */}}
      {{- if not (default dict .Values.ledger).existingSecret }}
      optional: true
      {{- end }}
{{- if not (include "inquisitor.envHasSecretsKey" .) }}
- name: SECRETS_KEY
  valueFrom:
    secretKeyRef:
      name: {{ include "inquisitor.savedSecretsName" . }}
      key: secrets-key
      {{- if not (default dict .Values.savedSecrets).existingSecret }}
      optional: true
      {{- end }}
{{- end }}
{{- with (default dict .Values.oidc).existingSecret }}
- name: OIDC_CLIENT_SECRET
  valueFrom:
    secretKeyRef:
      name: {{ . }}
      key: client-secret
{{- end }}
{{- if .Values.api.enabled }}
{{ include "inquisitor.workerCredential" . }}
{{- end }}
{{- end -}}

{{- define "inquisitor.memberEnv" -}}
{{- include "inquisitor.override" (list (include "inquisitor.memberIdentity" . | fromYamlArray) .Values.env) -}}
{{- end -}}

{{/* Workers run the instruments, so they get `env` too. MAX_STEPS in `env` is the members' share of the steps. */}}
{{- define "inquisitor.workerEnv" -}}
{{- $inherited := list -}}
{{- range .Values.env -}}
{{- if not (or (regexMatch (include "inquisitor.memberOnly" $) .name) (eq .name "MAX_STEPS")) }}{{ $inherited = append $inherited . }}{{ end -}}
{{- end -}}
{{- $own := printf "%s\n%s" (include "inquisitor.podIdentity" .) (include "inquisitor.workerCredential" .) | fromYamlArray -}}
{{- include "inquisitor.override" (list (include "inquisitor.override" (list $own $inherited) | fromYamlArray) .Values.api.env) -}}
{{- end -}}

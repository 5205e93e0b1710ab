{{- include "inquisitor.defaults" . }}
{{- if not .Values.secrets.existingSecret }}
{{- $name := include "inquisitor.secretName" . }}
{{- $installed := get (include "inquisitor.installedSecret" (dict "root" . "name" $name) | fromYaml).data "api-key" }}
{{- /* A replaced key stays valid only if the values say so. */}}
{{- $state := dict "current" (default $installed (default "" .Values.secrets.apiKey | b64enc)) "previous" (default "" .Values.secrets.previousApiKey | b64enc) }}
---
{{ include "inquisitor.secret" (dict "root" . "name" $name "key" "api-key" "random" (randAlphaNum 48) "state" $state "more" .Values.secrets.data "remedy" "secrets.existingSecret") }}
{{- end }}
{{- if not (or .Values.raft.existingSecret .Values.raft.tls.existingSecret) }}
---
{{ include "inquisitor.secret" (dict "root" . "name" (include "inquisitor.clusterSecretName" .) "key" "cluster-secret" "random" (randAlphaNum 64) "state" (include "inquisitor.clusterSecret" . | fromYaml) "remedy" "raft.existingSecret") }}
{{- end }}
{{- if and .Values.api.enabled (not .Values.api.existingSecret) }}
---
{{ include "inquisitor.secret" (dict "root" . "name" (include "inquisitor.workerSecretName" .) "key" "worker-secret" "random" (randAlphaNum 64) "state" (include "inquisitor.workerSecret" . | fromYaml) "remedy" "api.existingSecret") }}
{{- end }}
{{- $ledger := default dict .Values.ledger }}
{{- /* Without a cluster, a generated key makes the second sync fail. A release whose values supply the members' credentials
       must keep syncing, so it gets no generated key there. */}}
{{- $supplied := or .Values.raft.existingSecret .Values.raft.tls.existingSecret .Values.raft.clusterSecret }}
{{- $generates := or (not $supplied) (lookup "v1" "Secret" .Release.Namespace "") }}
{{- if and (not $ledger.existingSecret) (or $ledger.key $generates) }}
{{- $name := include "inquisitor.ledgerSecretName" . }}
{{- $installed := get (include "inquisitor.installedSecret" (dict "root" . "name" $name) | fromYaml).data "ledger-key" }}
{{- $state := dict "current" (default $installed (default "" $ledger.key | b64enc)) }}
---
{{ include "inquisitor.secret" (dict "root" . "name" $name "key" "ledger-key" "random" (randBytes 32) "state" $state "remedy" "ledger.existingSecret" "keep" true) }}
{{- end }}
{{- if and (not (default dict .Values.savedSecrets).existingSecret) (not (include "inquisitor.envHasSecretsKey" .)) $generates }}
{{- $name := include "inquisitor.savedSecretsName" . }}
{{- $installed := get (include "inquisitor.installedSecret" (dict "root" . "name" $name) | fromYaml).data "secrets-key" }}
{{- /* `envFrom` may supply a key, which a new one would hide. If it does not, the members make their own. */}}
{{- if or $installed (not .Values.envFrom) }}
---
{{ include "inquisitor.secret" (dict "root" . "name" $name "key" "secrets-key" "random" (randBytes 32) "state" (dict "current" $installed) "remedy" "savedSecrets.existingSecret" "keep" true) }}
{{- end }}
{{- end }}

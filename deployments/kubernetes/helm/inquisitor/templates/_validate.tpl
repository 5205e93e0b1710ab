{{/* Checks that the schema cannot express or explain. All problems are reported at once. */}}
{{- define "inquisitor.validate" -}}
{{- $problems := list -}}
{{- $replicas := int .Values.replicaCount -}}
{{- if eq (mod $replicas 2) 0 -}}
{{- $problems = append $problems (printf "replicaCount is %d: a cluster needs a majority, so that %d members tolerate no more failures than %d; write %d or %d" $replicas $replicas (sub $replicas 1) (sub $replicas 1) (add $replicas 1)) -}}
{{- end -}}
{{- $spare := div (sub $replicas 1) 2 -}}
{{- if and .Values.podDisruptionBudget.enabled (gt $replicas 1) (gt (int .Values.podDisruptionBudget.maxUnavailable) (int $spare)) -}}
{{- $problems = append $problems (printf "podDisruptionBudget.maxUnavailable is %d: %d members keep a majority with at most %d away" (int .Values.podDisruptionBudget.maxUnavailable) $replicas (int $spare)) -}}
{{- end -}}
{{- $folders := list "DATA_DIR" "ARTIFACT_DIR" "MANIFEST_DIR" "SUBSTRATE_DIR" "INQUISITOR_SECRET_DIR" "INQUISITOR_CACHE_DIR" -}}
{{- $ports := dict "HTTP_LISTEN" ":8000" "RAFT_LISTEN" ":4321" -}}
{{- $own := dict "SHUTDOWN_TIMEOUT" "shutdown.timeoutSeconds, from which the pod's grace period follows" "ALLOW_SECRETS" "secrets.allow, which mounts them too" "HTTP_TLS_CERT" "http.tls.existingSecret, so that probes use TLS too" "HTTP_TLS_KEY" "http.tls.existingSecret" "RAFT_TLS_CA" "raft.tls.existingSecret" "RAFT_TLS_CERT" "raft.tls.existingSecret" "RAFT_TLS_KEY" "raft.tls.existingSecret" -}}
{{- range $path, $env := dict "env" .Values.env "api.env" .Values.api.env -}}
{{- $seen := dict -}}
{{- range $env -}}
{{- if hasKey $seen .name -}}
{{- $problems = append $problems (printf "%s names %s twice" $path .name) -}}
{{- end -}}
{{- $_ := set $seen .name true -}}
{{- if and (has .name $folders) (not (hasPrefix "/" (default "" .value))) -}}
{{- $problems = append $problems (printf "%s: %s needs a value that is an absolute path, since a volume is mounted there" $path .name) -}}
{{- end -}}
{{- if and (hasKey $ports .name) (not (hasSuffix (index $ports .name) (default "" .value))) -}}
{{- $problems = append $problems (printf "%s: %s must end in %s, the port of services, probes and policies; to change what clients see, set service.port" $path .name (index $ports .name)) -}}
{{- end -}}
{{- with index $own .name -}}
{{- $problems = append $problems (printf "%s: set %s" $path .) -}}
{{- end -}}
{{- if and (eq $path "api.env") (regexMatch (include "inquisitor.memberOnly" $) .name) -}}
{{- $problems = append $problems (printf "api.env: %s is for members only, and a worker must not have it" .name) -}}
{{- else if and (eq $path "api.env") (has .name $folders) -}}
{{- $problems = append $problems (printf "api.env: set %s in env, which moves the mount on members and workers alike" .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $part := list "manifests" "plugins" "substrate" -}}
{{- $source := index $.Values $part -}}
{{- $given := list -}}
{{- range $key := list "files" "image" "existingClaim" "existingConfigMap" -}}
{{- if index $source $key }}{{ $given = append $given (printf "%s.%s" $part $key) }}{{ end -}}
{{- end -}}
{{- if gt (len $given) 1 -}}
{{- $problems = append $problems (printf "%s: one of them at most" (join " and " $given)) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.plugins.image (semverCompare "<1.31-0" .Capabilities.KubeVersion.Version) -}}
{{- $problems = append $problems (printf "plugins.image needs image volumes, which Kubernetes %s does not have; use plugins.existingClaim, or upload the plugins" .Capabilities.KubeVersion.Version) -}}
{{- end -}}
{{- if not .Values.secrets.existingSecret -}}
{{- range $secret, $key := .Values.secrets.allow -}}
{{- if and (ne $key "api-key") (not (hasKey $.Values.secrets.data $key)) -}}
{{- $problems = append $problems (printf "secrets.allow: %s is the entry %s, which secrets.data does not hold" $secret $key) -}}
{{- end -}}
{{- end -}}
{{- else if or .Values.secrets.apiKey .Values.secrets.previousApiKey .Values.secrets.data -}}
{{- $problems = append $problems "secrets.existingSecret is given, so that secrets.apiKey, secrets.previousApiKey and secrets.data would go nowhere" -}}
{{- end -}}
{{- if or (has "api-key" (values .Values.secrets.allow)) (has "previous-api-key" (values .Values.secrets.allow)) -}}
{{- $problems = append $problems "secrets.allow names api-key or previous-api-key: whoever may submit a manifest could then read the administrator's key" -}}
{{- end -}}
{{- if and .Values.raft.existingSecret (or .Values.raft.clusterSecret .Values.raft.previousClusterSecret) -}}
{{- $problems = append $problems "raft.existingSecret is given, so that raft.clusterSecret and raft.previousClusterSecret would go nowhere" -}}
{{- end -}}
{{- if and .Values.raft.tls.existingSecret (or .Values.raft.existingSecret .Values.raft.clusterSecret .Values.raft.previousClusterSecret) -}}
{{- $problems = append $problems "raft.tls.existingSecret and a cluster secret: members prove themselves in one way" -}}
{{- end -}}
{{- $ledger := default dict .Values.ledger -}}
{{- if and $ledger.existingSecret $ledger.key -}}
{{- $problems = append $problems "ledger.existingSecret is given, so that ledger.key would go nowhere" -}}
{{- end -}}
{{- if and (eq (include "inquisitor.ledgerSecretName" .) (include "inquisitor.secretName" .)) (has "ledger-key" (values .Values.secrets.allow)) -}}
{{- $problems = append $problems "secrets.allow names ledger-key, which neither a worker's files nor a manifest may reveal" -}}
{{- end -}}
{{- $oidc := default dict .Values.oidc -}}
{{- if and (or $oidc.issuer $oidc.clientId $oidc.roles $oidc.rolesClaim $oidc.existingSecret) (not (and $oidc.issuer $oidc.clientId $oidc.roles .Values.externalUrl)) -}}
{{- $problems = append $problems "single sign-on needs all of oidc.issuer, oidc.clientId, oidc.roles and externalUrl" -}}
{{- end -}}
{{- $savedSecrets := default dict .Values.savedSecrets -}}
{{- if and (eq (toString $savedSecrets.existingSecret) (include "inquisitor.secretName" .)) (has "secrets-key" (values .Values.secrets.allow)) -}}
{{- $problems = append $problems "secrets.allow names secrets-key, which neither a worker's files nor a manifest may reveal" -}}
{{- end -}}
{{- if and .Values.ingress.enabled (not .Values.ingress.hosts) -}}
{{- $problems = append $problems "ingress.enabled without ingress.hosts" -}}
{{- end -}}
{{- if and .Values.metrics.measurements.enabled (not .Values.metrics.measurements.existingSecret) -}}
{{- $problems = append $problems "metrics.measurements.enabled without metrics.measurements.existingSecret: Prometheus needs a key of the tenant, which that Secret has as `key`" -}}
{{- end -}}
{{- if hasKey (default dict .Values.secrets.data) "previous-api-key" -}}
{{- $problems = append $problems "secrets.data: the entry previous-api-key is an administrator's key; set secrets.previousApiKey" -}}
{{- end -}}
{{- if not .Values.enabled -}}
{{- $problems = append $problems "enabled is false, but the chart is rendered: give the dependency in the parent's Chart.yaml a `condition`, such as inquisitor.enabled" -}}
{{- end -}}
{{- range $label, $_ := .Values.commonLabels -}}
{{- if regexMatch "^(app|helm.sh/chart|app.kubernetes.io/(name|instance|component|version|part-of|managed-by))$" $label -}}
{{- $problems = append $problems (printf "commonLabels: the chart sets %s itself" $label) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.httpRoute.enabled (not .Values.httpRoute.parentRefs) -}}
{{- $problems = append $problems "httpRoute.enabled without httpRoute.parentRefs: name the Gateway" -}}
{{- end -}}
{{- if and .Values.backup.existingClaim (or .Values.backup.size .Values.backup.storageClass) -}}
{{- $problems = append $problems "backup.existingClaim is given, so that backup.size and backup.storageClass would go nowhere" -}}
{{- end -}}
{{- if and .Values.restore.enabled (not .Values.restore.purpose) -}}
{{- $problems = append $problems "restore.enabled needs restore.purpose: `resume` if this cluster replaces the old one, or `rehearsal` for a copy that reaches no device and tells nobody" -}}
{{- end -}}
{{- if and .Values.restore.enabled (not .Values.persistence.enabled) -}}
{{- $problems = append $problems "restore.enabled needs persistence.enabled: the Job writes to the first member's claim" -}}
{{- end -}}
{{- if and .Values.restore.enabled (not (or .Values.restore.existingClaim .Values.backup.existingClaim .Values.backup.enabled)) -}}
{{- $problems = append $problems "restore.enabled without a backup: set restore.existingClaim to the claim that holds it" -}}
{{- end -}}
{{- range $part := list "inquisitor.workerProblems" "inquisitor.dataFileProblems" -}}
{{- $problems = concat $problems (include $part $ | splitList "\n" | compact) -}}
{{- end -}}
{{- with $problems -}}
{{- fail (printf "\n  - %s" (join "\n  - " .)) -}}
{{- end -}}
{{- end -}}

{{/* One problem a line. */}}
{{- define "inquisitor.workerProblems" -}}
{{- if .Values.api.enabled }}
{{- $api := .Values.api }}
{{- if and $api.existingSecret (or $api.workerSecret $api.previousWorkerSecret) }}
api.existingSecret is given, so that api.workerSecret and api.previousWorkerSecret would go nowhere
{{- end }}
{{- range compact (list $api.workerSecret $api.previousWorkerSecret) }}
{{- if has . (list $.Values.raft.clusterSecret $.Values.raft.previousClusterSecret $.Values.secrets.apiKey $.Values.secrets.previousApiKey) }}
api.workerSecret must differ from the cluster secret and the administrator's key, or a worker would have their rights
{{- end }}
{{- end }}
{{- range $entry := values .Values.secrets.allow }}
{{- if regexMatch "^(previous-)?(cluster|worker)-secret$" $entry }}
secrets.allow names {{ $entry }}, which neither a worker's files nor a manifest may reveal
{{- end }}
{{- end }}
{{- $private := list (include "inquisitor.secretName" .) (include "inquisitor.clusterSecretName" .) (include "inquisitor.ledgerSecretName" .) .Values.raft.tls.existingSecret (default dict .Values.oidc).existingSecret (include "inquisitor.savedSecretsName" .) | compact }}
{{- range $volume := .Values.extraVolumes }}
{{- if and (has (dig "secret" "secretName" "" $volume) $private) (not (dig "secret" "items" list $volume)) }}
extraVolumes: workers mount {{ $volume.name }} too, and it holds the members' keys; choose its entries with `items`
{{- end }}
{{- end }}
{{- range $source := $api.envFrom }}
{{- if has (dig "secretRef" "name" "" $source) $private }}
api.envFrom: the Secret {{ $source.secretRef.name }} holds the members' keys, which a worker must not have
{{- end }}
{{- end }}
{{- with $api.autoscaling }}
{{- if .enabled }}
{{- if $api.replicaCount }}
api.replicaCount is given, but the autoscaler decides the number of workers: set api.autoscaling.enabled to false, or api.replicaCount to null
{{- end }}
{{- if gt (int .minReplicas) (int .maxReplicas) }}
api.autoscaling.minReplicas is greater than api.autoscaling.maxReplicas
{{- end }}
{{- if not (or .targetCPUUtilizationPercentage .extraMetrics) }}
api.autoscaling has no metric: set targetCPUUtilizationPercentage or extraMetrics
{{- end }}
{{- if semverCompare "<1.23-0" $.Capabilities.KubeVersion.Version }}
api.autoscaling needs autoscaling/v2, which Kubernetes {{ $.Capabilities.KubeVersion.Version }} does not have; set api.autoscaling.enabled to false
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* One problem a line. */}}
{{- define "inquisitor.dataFileProblems" -}}
{{- $paths := keys (default dict .Values.manifests.data) (default dict .Values.manifests.binaryData) | sortAlpha }}
{{- if $paths }}
{{- if .Values.manifests.existingClaim }}
manifests.existingClaim is given, so that manifests.data and manifests.binaryData would go nowhere: put the files on the claim
{{- end }}
{{- if or .Values.substrate.existingClaim .Values.substrate.existingConfigMap }}
manifests read their data files from substrate, so that manifests.data and manifests.binaryData would go nowhere
{{- end }}
{{- if ne (len $paths) (len (uniq $paths)) }}
manifests.data and manifests.binaryData name the same file
{{- end }}
{{- end }}
{{- range $path := $paths }}
{{- if regexMatch "^[^/]*[.](yaml|yml|json)$" $path }}
manifests.data: the host would read {{ $path }} as a manifest; put it in a subfolder, as in data/{{ $path }}
{{- end }}
{{- end }}
{{- end -}}

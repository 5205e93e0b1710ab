{{/* The pod template of a Job that runs a script of files/scripts. Call with root, component, script, env, and optionally
     mounts, volumes, affinity, beforeInstall (the chart's ServiceAccount may not exist yet). */}}
{{- define "inquisitor.jobPod" -}}
{{- $values := .root.Values -}}
metadata:
  labels:
    {{- include "inquisitor.podLabels" (dict "root" .root "component" .component "labels" $values.jobs.podLabels) | nindent 4 }}
  {{- include "inquisitor.given" (dict "annotations" $values.jobs.podAnnotations) | indent 2 }}
spec:
  restartPolicy: Never
  {{- if not (and .beforeInstall $values.serviceAccount.create) }}
  serviceAccountName: {{ include "inquisitor.serviceAccount" .root }}
  {{- end }}
  {{- include "inquisitor.podBasics" .root | nindent 2 }}
  {{- include "inquisitor.given" (dict "nodeSelector" $values.nodeSelector "tolerations" $values.tolerations "affinity" .affinity) | indent 2 }}
  containers:
    - name: {{ .script }}
      {{- include "inquisitor.containerBasics" .root | nindent 6 }}
      {{- include "inquisitor.script" . | nindent 6 }}
      env:
        {{- toYaml .env | nindent 8 }}
      terminationMessagePolicy: FallbackToLogsOnError
      resources:
        {{- toYaml $values.jobs.resources | nindent 8 }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- if $values.http.tls.existingSecret }}
        - name: http-ca
          mountPath: /http-tls
          readOnly: true
        {{- end }}
        {{- with .mounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir:
        sizeLimit: {{ $values.persistence.tmpSize }}
    {{- with $values.http.tls.existingSecret }}
    - name: http-ca
      secret:
        secretName: {{ . }}
        optional: true
        items:
          - key: ca.crt
            path: ca.crt
    {{- end }}
    {{- with .volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* A container's command. Kubernetes reads $(NAME) and $$ in a command, so every $ is doubled. Call with root, script. */}}
{{- define "inquisitor.script" -}}
{{- $text := .root.Files.Get (printf "files/scripts/%s.sh" .script) -}}
{{- /* The Debian package runs backup.sh too, so the script does not choose its host. */ -}}
{{- if eq .script "backup" }}{{ $text = printf "connect \"$MEMBERS_SERVICE\" \"$PORT\" \"${TLS:-}\"\n%s" $text }}{{ end -}}
{{- if has .script (list "shrink" "backup") }}{{ $text = printf "%s\n%s" (.root.Files.Get "files/scripts/connect.sh") $text }}{{ end -}}
command:
  - /bin/bash
  - -euc
  - |
    {{- $text | replace "$" "$$" | trim | nindent 4 }}
{{- end -}}

{{/* The entry of an environment under another name, as a list of one or none. Call with env, from, to, optional. */}}
{{- define "inquisitor.renamed" -}}
{{- $found := list -}}
{{- range .env -}}
{{- if eq .name $.from -}}
{{- $entry := set (deepCopy .) "name" $.to -}}
{{- if and $.optional (dig "valueFrom" "secretKeyRef" dict $entry) }}{{ $_ := set $entry.valueFrom.secretKeyRef "optional" true }}{{ end -}}
{{- $found = list $entry -}}
{{- end -}}
{{- end -}}
{{- toYaml $found -}}
{{- end -}}

{{/* The init container that holds a member back until the backup is restored. */}}
{{- define "inquisitor.awaitRestore" -}}
{{- $name := include "inquisitor.fullname" . -}}
- name: await-restore
  {{- include "inquisitor.containerBasics" . | nindent 2 }}
  {{- include "inquisitor.script" (dict "root" . "script" "await-restore") | nindent 2 }}
  env:
    {{- include "inquisitor.podIdentity" . | nindent 4 }}
    - name: FIRST_MEMBER
      value: {{ $name }}-0.{{ $name }}-headless
    - name: DATA_DIR
      value: /data
  resources:
    {{- toYaml .Values.jobs.resources | nindent 4 }}
  volumeMounts:
    - name: data
      mountPath: /data
{{- end -}}

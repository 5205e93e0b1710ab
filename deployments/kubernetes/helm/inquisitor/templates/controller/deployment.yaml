{{- include "inquisitor.defaults" . }}
{{- if (default dict .Values.controller).enabled }}
{{- $name := include "inquisitor.fullname" . }}
{{- $tls := .Values.http.tls.existingSecret }}
{{- $env := list (dict "name" "INQUISITOR_SERVER" "value" (printf "%s://%s:%d" (ternary "http" "https" (empty $tls)) $name (int .Values.service.port))) }}
{{- if $tls }}
{{- $env = append $env (dict "name" "INQUISITOR_CA_FILE" "value" "/http-tls/ca.crt") }}
{{- end }}
{{- with .Values.controller.existingSecret }}
{{- $env = append $env (dict "name" "INQUISITOR_KEY" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "key"))) }}
{{- else }}
{{- $env = concat $env (include "inquisitor.renamed" (dict "env" (include "inquisitor.memberEnv" . | fromYamlArray) "from" "API_KEY" "to" "INQUISITOR_KEY") | fromYamlArray) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-controller
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
spec:
  # Inquiries go on while the controller is down, so one is enough.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "inquisitor.selector" . | nindent 6 }}
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        {{- include "inquisitor.podLabels" (dict "root" . "component" "controller") | nindent 8 }}
      annotations:
        # A new key restarts the controller.
        checksum/key: {{ sha256sum (toString .Values.secrets.apiKey) }}
    spec:
      serviceAccountName: {{ $name }}-controller
      {{- include "inquisitor.podBasics" . | nindent 6 }}
      {{- include "inquisitor.given" (dict "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations) | indent 6 }}
      containers:
        - name: controller
          {{- include "inquisitor.containerBasics" . | nindent 10 }}
          command: [inquisitor, controller]
          args:
            {{- range $namespace, $tenant := include "inquisitor.followed" . | fromYaml }}
            - --namespace={{ $namespace }}={{ $tenant }}
            {{- end }}
          env:
            {{- toYaml $env | nindent 12 }}
          resources:
            {{- toYaml .Values.jobs.resources | nindent 12 }}
          volumeMounts:
            - {name: kubernetes, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            {{- if $tls }}
            - {name: http-ca, mountPath: /http-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
        {{- if $tls }}
        - name: http-ca
          secret: {secretName: {{ $tls }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
{{- end }}

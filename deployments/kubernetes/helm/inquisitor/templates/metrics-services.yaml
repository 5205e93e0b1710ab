{{- include "inquisitor.defaults" . }}
{{- if .Values.metrics.service }}
{{- $services := dict "metrics" "inquisitor.members" }}
{{- if .Values.api.enabled }}{{ $_ := set $services "api-metrics" "inquisitor.workers" }}{{ end }}
{{- range $component, $pods := $services }}
---
# Prometheus must also scrape pods that are not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "inquisitor.fullname" $ }}-{{ $component }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "8000"
    prometheus.io/path: "/metrics"
    {{- if $.Values.http.tls.existingSecret }}
    prometheus.io/scheme: "https"
    {{- end }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include $pods $ | nindent 4 }}
  ports:
    - name: metrics
      port: 8000
      targetPort: http
{{- end }}
{{- end }}

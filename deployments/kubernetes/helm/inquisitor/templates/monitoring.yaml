{{- include "inquisitor.defaults" . }}
{{- $name := include "inquisitor.fullname" . }}
{{- $stack := .Values.metrics.prometheusStack }}
{{- /* The stack's Prometheus selects only objects with this label. */}}
{{- $selected := ternary (dict "release" $stack) dict (not (empty $stack)) }}
{{- with .Values.metrics.serviceMonitor }}
{{- if or .enabled $stack }}
{{- $monitors := dict "metrics" $name }}
{{- if $.Values.api.enabled }}{{ $_ := set $monitors "api-metrics" (printf "%s-api" $name) }}{{ end }}
{{- range $component, $monitor := $monitors }}
{{- with $.Values.metrics.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $monitor }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "inquisitor.labelsWith" (dict "root" $ "labels" (merge dict (default dict .labels) $selected)) | nindent 4 }}
spec:
  # The rules and the dashboard know members and workers by job="inquisitor".
  jobLabel: app
  selector:
    matchLabels:
      {{- include "inquisitor.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .interval }}
      # A member keeps its name when its pod is made anew with another address.
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
      {{- with $.Values.http.tls.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}
        ca:
          secret:
            name: {{ . }}
            key: ca.crt
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.metrics.measurements }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}-measurements
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "inquisitor.labelsWith" (dict "root" $ "labels" (merge dict (default dict .labels) $selected)) | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "inquisitor.selector" $ | nindent 6 }}
      app.kubernetes.io/component: metrics
  endpoints:
    - port: metrics
      path: /v1/metrics
      interval: {{ .interval }}
      authorization:
        credentials:
          name: {{ .existingSecret }}
          key: key
      # Every member reports the same measurements, so one may be down. The alerts and the dashboard select this job by name.
      relabelings:
        - targetLabel: job
          replacement: inquisitor-measurements
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
      {{- with $.Values.http.tls.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}
        ca:
          secret:
            name: {{ . }}
            key: ca.crt
      {{- end }}
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if or .enabled $stack }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "inquisitor.labelsWith" (dict "root" $ "labels" (merge dict (default dict .labels) $selected)) | nindent 4 }}
spec:
  {{- $.Files.Get "files/alerts.yaml" | nindent 2 }}
{{- end }}
{{- end }}
{{- with .Values.metrics.dashboard }}
{{- if or .enabled $stack }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "inquisitor.labelsWith" (dict "root" $ "labels" (merge dict (default dict .labels) $selected)) | nindent 4 }}
data:
  inquisitor.json: |
    {{- $.Files.Get "files/dashboard.json" | nindent 4 }}
  inquisitor-measurements.json: |
    {{- $.Files.Get "files/measurements.json" | nindent 4 }}
{{- end }}
{{- end }}

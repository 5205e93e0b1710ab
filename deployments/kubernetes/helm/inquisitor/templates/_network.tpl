{{/* The ingress rule for the API and the metrics of members and workers. */}}
{{- define "inquisitor.apiIngress" -}}
{{- $policy := .Values.networkPolicy -}}
{{- $from := list -}}
{{- if $policy.from -}}
{{- $from = $policy.from -}}
{{- $own := ternary (list "test" "backup") (list "test") .Values.backup.enabled -}}
{{- if (default dict .Values.controller).enabled }}{{ $own = append $own "controller" }}{{ end -}}
{{- range $component := $own -}}
{{- $labels := include "inquisitor.selector" $ | fromYaml | merge (dict "app.kubernetes.io/component" $component) -}}
{{- $from = append $from (dict "podSelector" (dict "matchLabels" $labels)) -}}
{{- end -}}
{{- else if eq .Values.service.type "ClusterIP" -}}
{{- $from = list (dict (ternary "namespaceSelector" "podSelector" (or .Values.ingress.enabled .Values.httpRoute.enabled)) dict) -}}
{{- end -}}
{{- $scrapers := $policy.metricsFrom -}}
{{- if .Values.metrics.prometheusStack -}}
{{- $labels := dict "app.kubernetes.io/name" "prometheus" "app.kubernetes.io/managed-by" "prometheus-operator" -}}
{{- $scrapers = append $scrapers (dict "namespaceSelector" dict "podSelector" (dict "matchLabels" $labels)) -}}
{{- end -}}
- ports:
    - protocol: TCP
      port: 8000
  {{- with $from }}
  from:
    {{- toYaml (concat . $scrapers) | nindent 4 }}
  {{- end }}
{{- end -}}

{{/* What members and workers may reach: members, name servers, and what the values add. */}}
{{- define "inquisitor.egress" -}}
- ports:
    - protocol: TCP
      port: 4321
  to:
    - podSelector:
        matchLabels:
          {{- include "inquisitor.members" . | nindent 10 }}
- ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
  {{- with .Values.networkPolicy.dns }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* A policy sees the port of the pod, and OpenShift's name servers do not listen on 53. */}}
- ports:
    - protocol: UDP
      port: 5353
    - protocol: TCP
      port: 5353
  to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: openshift-dns
{{- with .Values.networkPolicy.egress }}
{{ toYaml . }}
{{- end }}
{{- end -}}

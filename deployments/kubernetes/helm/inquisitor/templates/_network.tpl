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
- ports:
    - protocol: TCP
      port: 8000
  {{- with $from }}
  from:
    {{- toYaml (concat . $policy.metricsFrom) | nindent 4 }}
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
{{- with .Values.networkPolicy.egress }}
{{ toYaml . }}
{{- end }}
{{- end -}}

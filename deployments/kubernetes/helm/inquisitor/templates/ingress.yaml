{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "inquisitor.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
  {{- /* ingress-nginx would refuse a body above 1 MiB, and wait only 60 s. The host has its own limits for both. */}}
  {{- $annotations := dict }}
  {{- range $name, $value := dict "proxy-body-size" "0" "proxy-request-buffering" "off" "proxy-read-timeout" "3600" }}
  {{- $_ := set $annotations (print "nginx.ingress.kubernetes.io/" $name) $value }}
  {{- end }}
  annotations:
    {{- mergeOverwrite $annotations (default dict .Values.ingress.annotations) | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tls }}
  tls:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range .Values.ingress.hosts }}
    - host: {{ .host | quote }}
      http:
        paths:
          {{- range default (list (dict "path" "/")) .paths }}
          - path: {{ .path }}
            pathType: {{ default "Prefix" .pathType }}
            backend:
              service:
                name: {{ include "inquisitor.fullname" $ }}
                port:
                  name: http
          {{- end }}
    {{- end }}
{{- end }}

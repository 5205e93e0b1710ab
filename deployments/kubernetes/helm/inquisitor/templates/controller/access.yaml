{{- if (default dict .Values.controller).enabled }}
{{- $name := printf "%s-controller" (include "inquisitor.fullname" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
automountServiceAccountToken: false
{{- range $namespace, $_ := include "inquisitor.followed" . | fromYaml }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "inquisitor.labels" $ | nindent 4 }}
rules:
  - apiGroups: [apparatus.wadelabs.io]
    resources: [inquirymanifests, instrumentplugins]
    verbs: [list]
  # The controller patches a manifest only to set its finalizer.
  - apiGroups: [apparatus.wadelabs.io]
    resources: [inquirymanifests, inquirymanifests/status, instrumentplugins/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "inquisitor.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
{{- end }}

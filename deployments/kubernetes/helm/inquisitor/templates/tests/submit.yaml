{{- $name := include "inquisitor.fullname" . }}
{{- $tls := .Values.http.tls.existingSecret }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  inquiry.yaml: |
    {{- .Files.Get "files/test-inquiry.yaml" | nindent 4 }}
---
# Submits an inquiry as a user would and waits for its finding; the command fails if the inquiry ends without one.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "inquisitor.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 120
  serviceAccountName: {{ include "inquisitor.serviceAccount" . }}
  {{- include "inquisitor.podBasics" . | nindent 2 }}
  containers:
    - name: submit
      {{- include "inquisitor.containerBasics" . | nindent 6 }}
      command:
        - /usr/local/bin/inquisitor
        - submit
        - --watch
        - /inquiry/inquiry.yaml
        - --output
        - json
        {{- if $tls }}
        - --ca-file
        - /http-tls/ca.crt
        {{- end }}
      env:
        - name: INQUISITOR_SERVER
          value: {{ printf "%s://%s:%v" (ternary "https" "http" (ne $tls "")) $name .Values.service.port | quote }}
        - name: INQUISITOR_KEY
          valueFrom:
            secretKeyRef:
              name: {{ include "inquisitor.secretName" . }}
              key: api-key
      resources:
        requests:
          cpu: 50m
          memory: 64Mi
        limits:
          cpu: 500m
          memory: 256Mi
      volumeMounts:
        - name: inquiry
          mountPath: /inquiry
          readOnly: true
        - name: tmp
          mountPath: /tmp
        {{- if $tls }}
        - name: http-tls
          mountPath: /http-tls
          readOnly: true
        {{- end }}
  volumes:
    - name: inquiry
      configMap:
        name: {{ $name }}-test
    - name: tmp
      emptyDir:
        sizeLimit: 64Mi
    {{- if $tls }}
    - name: http-tls
      secret:
        secretName: {{ $tls }}
        defaultMode: 0440
        items:
          - key: ca.crt
            path: ca.crt
    {{- end }}

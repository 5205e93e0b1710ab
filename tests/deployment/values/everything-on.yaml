image:
  repository: registry.example.org/inquisitor
  tag: v9
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
imagePullSecrets: [{name: registry}]
fullnameOverride: iq
replicaCount: 5
persistence:
  storageClass: fast
  size: 50Gi
  artifacts: {storageClass: cheap, size: 100Gi}
  retention: {whenDeleted: Delete, whenScaled: Delete}
env:
  - {name: HTTP_LISTEN, value: "[::]:8000"}
  - {name: DATA_DIR, value: /data}
  - {name: RUST_BACKTRACE, value: "1"}
  - name: API_KEY
    valueFrom: {secretKeyRef: {name: elsewhere, key: key}}
logging: {level: debug, format: text}
secrets:
  existingSecret: iq-secrets
  allow: {DATABASE_PASSWORD: database-password}
raft: {tls: {existingSecret: iq-members}}
http: {tls: {existingSecret: iq-http}}
manifests:
  files:
    hello.yaml: |
      manifest: {id: hello}
    other.json: {manifest: {id: other}}
plugins: {image: "registry.example.org/plugins:1", references: ["oci://registry.example.org/meter:1"], pullSecret: logins}
substrate: {existingClaim: measurements}
telemetry: {otlpEndpoint: "http://otel-collector.observability:4318"}
shutdown: {timeoutSeconds: 60}
service:
  type: LoadBalancer
  port: 443
  annotations: {example.org/a: b}
  loadBalancerSourceRanges: [192.0.2.0/24]
externalUrl: https://inquisitor.example.org
holdDataFormat: true
oidc: {issuer: "https://login.example.org", clientId: inquisitor, existingSecret: iq-oidc, roles: [it=admin, "@example.org=operator@lab-a"], rolesClaim: roles}
savedSecrets: {existingSecret: iq-saved}
ingress:
  enabled: true
  className: nginx
  annotations: {nginx.ingress.kubernetes.io/proxy-buffering: "off"}
  hosts:
    - host: inquisitor.example.org
      paths: [{path: /, pathType: Prefix}]
    - host: short.example.org
  tls: [{secretName: iq-ingress, hosts: [inquisitor.example.org]}]
metrics:
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
  measurements: {enabled: true, existingSecret: reader, labels: {release: prometheus}}
  prometheusRule: {enabled: true, labels: {release: prometheus}}
  dashboard: {enabled: true}
networkPolicy:
  from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  egress:
    - to: [{ipBlock: {cidr: 192.0.2.7/32}}]
      ports: [{protocol: TCP, port: 443}]
podDisruptionBudget: {maxUnavailable: 2}
serviceAccount: {name: iq, annotations: {example.org/a: b}}
topologySpread: {whenUnsatisfiable: DoNotSchedule}
podAnnotations: {example.org/a: b}
podLabels: {team: lab}
nodeSelector: {kubernetes.io/arch: amd64}
tolerations: [{key: lab, operator: Exists}]
affinity: {nodeAffinity: {}}
priorityClassName: high
extraVolumes: [{name: more, emptyDir: {}}]
extraVolumeMounts: [{name: more, mountPath: /more}]
controller: {enabled: true}

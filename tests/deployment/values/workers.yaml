# Workers, and the parts that users add to a release.
api:
  enabled: true
  env: [{name: MAX_STEPS, value: "400"}]
  nodeSelector: {pool: workers}
env:
  - {name: ALLOW_NETWORK, value: 192.0.2.0/24}
  - {name: MAX_STEPS, value: "2"}
  - name: API_KEY
    valueFrom: {secretKeyRef: {name: elsewhere, key: key}}
secrets:
  data: {database-password: secret}
  allow: {DATABASE_PASSWORD: database-password}
raft: {tls: {existingSecret: members}}
http: {tls: {existingSecret: https}}
plugins: {existingClaim: plugins}
manifests:
  files: {hello.yaml: "name: Hello"}
  data: {data/room.csv: "time,value\r\n"}
  binaryData: {room.parquet: UEFSMQD/}
backup: {enabled: true}
restore: {enabled: true, purpose: rehearsal}
httpRoute: {enabled: true, parentRefs: [{name: public}], hostnames: [example.org], timeouts: {request: 0s}}
metrics: {serviceMonitor: {enabled: true, labels: {team: monitoring}}}
networkPolicy:
  from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: gateways}}}]
  egress: [{to: [{ipBlock: {cidr: 192.0.2.7/32}}], ports: [{protocol: TCP, port: 443}]}]
commonLabels: {team: lab}
nodeSelector: {pool: members}

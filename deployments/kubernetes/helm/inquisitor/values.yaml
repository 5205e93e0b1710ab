# Values of the chart. values.schema.json checks their names and types, so that a misspelt one is an error.
# The table in README.md is made from the comments that begin with "--": run ../values_table.py after a change.

## Members

# -- Number of members: 1, 3, 5 or 7. If you lower it, the upgrade first removes the surplus members from the cluster.
replicaCount: 3

image:
  # -- Image of all pods. The default is not published: build it and load it into the cluster, or name your own registry.
  repository: ghcr.io/wadelabs/inquisitor
  # -- If empty, the tag is `v` followed by the chart's `appVersion`.
  tag: ""
  # -- A digest (`sha256:…`) pins the image and takes precedence over the tag.
  digest: ""
  # -- `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
# -- Secrets for pulling the image, as a list of `{name: …}`.
imagePullSecrets: []

# -- CPU and memory of each member. A memory limit is required.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    cpu: 1000m
    memory: 2Gi

# -- Environment variables, as in a container. An entry replaces the chart's variable of the same name, and a folder such as
# `DATA_DIR` takes its mount with it. Workers get these variables too, except the members' keys and member-only settings.
env: []
# -- ConfigMaps and Secrets whose entries become environment variables of the members.
envFrom: []

# -- Kubernetes restarts a member or worker that takes longer than this to start.
startupSeconds: 300
shutdown:
  # -- How long a stopping member or worker waits for its running steps.
  timeoutSeconds: 25
probes:
  # -- Fields that replace those of the members' startup probe.
  startup: {}
  # -- Fields that replace those of the members' liveness probe, such as `{periodSeconds: 30}`.
  liveness: {}
  # -- Fields that replace those of the members' readiness probe.
  readiness: {}

# -- Additional containers in each member's pod.
sidecars: []
# -- Init containers in each member's pod.
initContainers: []

shrinkHook:
  # -- Before an upgrade or rollback, run a Job that removes surplus members. Without it, run `inquisitor raft keep` yourself.
  enabled: true

# -- Stop an upgrade to a release with a newer data format at its first pod, which then refuses to start.
# Otherwise the cluster switches its format with the last pod, which rules out `helm rollback`.
holdDataFormat: false

## Workers

api:
  # -- Run workers, which serve the API and run the steps. The main Service then leads to the workers.
  enabled: false
  # -- Fixed number of workers, which needs `api.autoscaling.enabled: false`. If null, there are 2.
  replicaCount: null
  # -- How many steps each member runs at once beside the workers. With 0, instruments never compete with consensus.
  maxStepsOnMembers: 0
  # -- CPU and memory of each worker. The autoscaler measures CPU use against the request.
  resources:
    requests:
      cpu: 500m
      memory: 1Gi
    limits:
      cpu: 1000m
      memory: 2Gi
  autoscaling:
    # -- Create a HorizontalPodAutoscaler for the workers.
    enabled: true
    # -- Lowest number of workers.
    minReplicas: 2
    # -- Highest number of workers.
    maxReplicas: 10
    # -- Target for the workers' average CPU use. With 0, only `api.autoscaling.extraMetrics` count.
    targetCPUUtilizationPercentage: 70
    # -- Additional entries for the autoscaler's `metrics`.
    extraMetrics: []
    # -- The autoscaler's `behavior`.
    behavior: {}
  # -- Your own Secret with the entry `worker-secret`, and optionally `previous-worker-secret`. If empty, the chart creates one.
  existingSecret: ""
  # -- Secret with which workers authenticate to members. If empty, the chart generates 64 characters and keeps them across upgrades.
  workerSecret: ""
  # -- A former worker secret that stays valid. `helm upgrade` does not need this value, but Argo CD does during a rotation.
  previousWorkerSecret: ""
  # -- Environment variables of the workers only. They take precedence over `env`.
  env: []
  # -- ConfigMaps and Secrets whose entries become environment variables of the workers.
  envFrom: []
  probes:
    # -- Fields that replace those of the workers' startup probe.
    startup: {}
    # -- Fields that replace those of the workers' liveness probe.
    liveness: {}
    # -- Fields that replace those of the workers' readiness probe.
    readiness: {}
  # -- Additional containers in each worker's pod.
  sidecars: []
  # -- Init containers in each worker's pod.
  initContainers: []
  # -- Node selector of the workers. If empty, `nodeSelector` applies.
  nodeSelector: {}
  # -- Tolerations of the workers. If empty, `tolerations` applies.
  tolerations: []
  # -- Affinity of the workers.
  affinity: {}

## Storage

persistence:
  # -- Give each member its own volume claims. With `false`, a member loses its data when its pod is deleted or moved.
  enabled: true
  # -- If empty, the default storage class applies. Use `-` if you bind the volumes by hand.
  storageClass: ""
  # -- Size of each member's data volume, which holds the Raft log, the state, the ledger and the blobs.
  size: 10Gi
  # A volume of its own, so that reports that fill it do not stop consensus.
  artifacts:
    # -- Storage class of the volume for report files. If empty, `persistence.storageClass` applies.
    storageClass: ""
    # -- Size of each member's volume for report files.
    size: 10Gi
  retention:
    # -- With `Delete`, uninstalling the release deletes the members' claims.
    whenDeleted: Retain
    # -- With `Delete`, scaling down deletes the claims of the removed members.
    whenScaled: Retain
  # -- Space on the node for compiled plugins. Kubernetes evicts a pod that uses more.
  cacheSize: 4Gi
  # -- Space on the node for temporary files. Kubernetes evicts a pod that uses more.
  tmpSize: 1Gi

## Backup and restore

backup:
  # -- Create a CronJob that writes verified backups to a volume.
  enabled: false
  # -- Schedule in cron format.
  schedule: "0 2 * * *"
  # -- Time zone of the schedule (Kubernetes 1.27 or later). If empty, the zone of the controller manager applies.
  timeZone: ""
  # -- Number of backups to keep. Older ones are deleted after a successful backup.
  keep: 7
  # -- A backup that takes longer than this fails.
  timeoutSeconds: 3600
  # -- Your own claim for the backups. If empty, the chart creates a claim, which outlives the release.
  existingClaim: ""
  # -- Storage class of the chart's claim. If empty, `persistence.storageClass` applies.
  storageClass: ""
  # -- Size of the chart's claim. If empty, the size is 20Gi.
  size: ""

restore:
  # -- Start the cluster from a backup. The members' data volumes must be empty. Turn this off again afterwards.
  enabled: false
  # -- Required for a restore: `resume` if the cluster replaces the old one, or `rehearsal` for a copy that runs and sends nothing.
  purpose: ""
  # -- Claim that holds the backup. If empty, the claim of `backup` is used.
  existingClaim: ""
  # -- Path of the backup within the claim. If empty, the newest backup of the CronJob is used.
  file: ""

jobs:
  # -- CPU and memory of the Jobs that shrink, back up and restore the cluster.
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 1Gi
  # -- Annotations of the Jobs' pods.
  podAnnotations: {}
  # -- Labels of the Jobs' pods, for example to keep a service mesh from adding a sidecar.
  podLabels: {}

## Manifests, plugins and data files

# Every member must see the same manifests, so they come from one ConfigMap or one shared claim.
manifests:
  # -- Manifests that the cluster keeps running. Each entry maps a file name to a manifest, given as text or as YAML.
  files: {}
  # -- Data files beside the manifests. Each entry maps a relative path, such as `data/room.csv`, to text.
  data: {}
  # -- Like `manifests.data`, but the content is in base64.
  binaryData: {}
  # -- Your own ConfigMap with manifests, instead of `manifests.files`.
  existingConfigMap: ""
  # -- Your own claim with manifests and data files (ReadOnlyMany or ReadWriteMany).
  existingClaim: ""

# At most one of `image`, `existingClaim` and `existingConfigMap`. Plugins that are uploaded over the API need none of this.
plugins:
  # -- Plugins that the cluster installs once for all tenants, as `oci://REGISTRY/NAME:TAG`. Add the registry to `networkPolicy.egress`.
  references: []
  # -- Secret of the type `kubernetes.io/dockerconfigjson` with the logins for registries.
  pullSecret: ""
  # -- OCI image with additional `*.wasm` files in its root folder. It needs image volumes.
  image: ""
  # -- Claim with additional plugins (ReadOnlyMany or ReadWriteMany).
  existingClaim: ""
  # -- ConfigMap with additional plugins.
  existingConfigMap: ""

# At most one of the two.
substrate:
  # -- Claim with the data files that manifests read (ReadOnlyMany or ReadWriteMany).
  existingClaim: ""
  # -- ConfigMap with the data files that manifests read.
  existingConfigMap: ""

controller:
  # -- Install the resources `InquiryManifest` and `InstrumentPlugin`, and their controller. It has the resources of `jobs.resources`.
  enabled: false
  # -- The tenant of each namespace that the controller follows, such as `{north: lab-a}`. Both must exist. If empty, the release's
  # namespace belongs to the tenant `default`.
  namespaces: {}
  # -- Your own Secret whose entry `key` has a key with the role `operator`. If empty, the controller uses the administrator's key.
  existingSecret: ""
  # -- Leave the definitions of the two resources to another release.
  existingDefinitions: false
  # -- Use ClusterRoles, so that a namespace with resources can be deleted, and its administrator can create them. If false, the
  # controller gets a Role in each namespace. If null, it is true unless `existingDefinitions` is set.
  clusterRoles: null

## Secrets and TLS

secrets:
  # -- Your own Secret with the entry `api-key`, and optionally `previous-api-key`. If empty, the chart creates one.
  existingSecret: ""
  # -- The administrator's key. If empty, the chart generates 48 characters and keeps them across upgrades.
  apiKey: ""
  # -- A former administrator's key that stays valid until you remove this value.
  previousApiKey: ""
  # -- Additional entries of the chart's Secret, such as `{database-password: …}`.
  data: {}
  # -- Secrets that manifests may use. Each entry maps a name in a manifest to an entry of the Secret, such as
  # `{DATABASE_PASSWORD: database-password}`. Only these entries are mounted.
  allow: {}

raft:
  # -- Your own Secret with the entry `cluster-secret`, and optionally `previous-cluster-secret`. If empty, the chart creates one.
  existingSecret: ""
  # -- Secret with which members authenticate each other. If empty, the chart generates 64 characters and keeps them across upgrades.
  clusterSecret: ""
  # -- A former cluster secret that stays valid. `helm upgrade` does not need this value, but Argo CD does during a rotation.
  previousClusterSecret: ""
  tls:
    # -- Secret with `ca.crt`, `tls.crt` and `tls.key` whose certificate names every member. It replaces the cluster secret.
    existingSecret: ""

ledger:
  # -- Your own Secret with the entry `ledger-key`. If empty, the chart creates one.
  existingSecret: ""
  # -- Key with which members sign the ledger, from `openssl rand -base64 32`. During a rotation, list the new key and then the old one.
  # If empty, the chart generates a key and keeps it across upgrades.
  key: ""

savedSecrets:
  # -- Your own Secret with the entry `secrets-key`, from `openssl rand -base64 32`. That key encrypts the passwords and tokens that
  # people type into forms. If empty, the chart creates one.
  existingSecret: ""

http:
  tls:
    # -- Secret with `ca.crt`, `tls.crt` and `tls.key` whose certificate names the Service and `localhost`. If empty, the API uses plain HTTP.
    existingSecret: ""

certificateAuthorities:
  # -- ConfigMap with your company's certificate authorities (PEM). Members and workers trust them in addition to the public ones.
  existingConfigMap: ""
  # -- The entry of that ConfigMap.
  key: ca.crt

## Single sign-on

oidc:
  # -- URL of the OpenID provider. It needs `externalUrl`, and a rule in `networkPolicy.egress`. If empty, people sign in with passwords.
  issuer: ""
  # -- Id of the cluster at the provider.
  clientId: ""
  # -- Your own Secret with the entry `client-secret`. A public client has none.
  existingSecret: ""
  # -- The role of each group, verified address or `@domain`, such as `[it=admin, quality=operator@lab-a]`. The first entry that fits a person decides.
  roles: []
  # -- The claim that lists a person's groups, such as `realm_access.roles`. If empty, it is `groups`, or else `roles`.
  rolesClaim: ""

## Network

# -- Address at which people reach the cluster, such as `https://inquisitor.example.org`. Notices of alarms link to this address.
# If empty, the links point to `localhost`.
externalUrl: ""

service:
  # -- `ClusterIP`, `LoadBalancer` or `NodePort`. Turn on TLS before you expose the Service.
  type: ClusterIP
  # -- Port that clients connect to.
  port: 80
  # -- Annotations of the Service.
  annotations: {}
  # -- Networks from which a `LoadBalancer` accepts clients.
  loadBalancerSourceRanges: []

ingress:
  # -- Create an Ingress, which needs `ingress.hosts`.
  enabled: false
  # -- Class of the Ingress.
  className: ""
  # -- Annotations of the Ingress. They override those that the chart sets for large and slow requests through ingress-nginx.
  annotations: {}
  # -- Hosts, such as `[{host: inquisitor.example.org, paths: [{path: /, pathType: Prefix}]}]`. `paths` is optional.
  hosts: []
  # -- The `tls` field of the Ingress.
  tls: []

httpRoute:
  # -- Create an HTTPRoute of the Gateway API, which needs `httpRoute.parentRefs`.
  enabled: false
  # -- Gateways that the route attaches to, such as `[{name: public, namespace: gateways}]`.
  parentRefs: []
  # -- Host names of the route.
  hostnames: []
  # -- Annotations of the route.
  annotations: {}
  # -- The rule's `matches`. If empty, every request matches.
  matches: []
  # -- The rule's `timeouts`. `{request: 0s}` keeps the gateway from cutting off event streams.
  timeouts: {}

networkPolicy:
  # -- Create network policies for members and workers.
  enabled: true
  # -- Clients that may reach port 8000. If empty, pods of the same namespace may. An Ingress or HTTPRoute widens that to all
  # namespaces, and a `LoadBalancer` or `NodePort` Service to everybody.
  from: []
  # -- Additional clients that may reach port 8000. List your Prometheus here.
  metricsFrom: []
  # -- Name servers that the pods may reach on port 53. The private ranges are for NodeLocal DNSCache, which listens on a
  # link-local address or on that of the DNS Service. If the list is empty, every address is allowed.
  dns:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
    - ipBlock:
        cidr: 169.254.0.0/16
    - ipBlock:
        cidr: 10.0.0.0/8
    - ipBlock:
        cidr: 100.64.0.0/10
    - ipBlock:
        cidr: 172.16.0.0/12
    - ipBlock:
        cidr: 192.168.0.0/16
  # -- Egress rules for devices, databases and other services. Without a rule, an instrument reaches nothing, whatever its
  # manifest grants.
  egress: []

## Monitoring

logging:
  # -- `off`, `error`, `warn`, `info`, `debug` or `trace`, or directives such as `info,inquisitor_runtime=debug`.
  level: info
  # -- `json` or `text`.
  format: json

telemetry:
  # -- OpenTelemetry collector for traces, such as `http://collector:4318`. Add the collector to `networkPolicy.egress`.
  otlpEndpoint: ""

metrics:
  # -- Name of the Helm release of kube-prometheus-stack. It turns on the ServiceMonitors, the alerts and the dashboards, gives
  # them the label `release`, and lets the stack's Prometheus through the network policy.
  prometheusStack: ""
  # -- Create Services with `prometheus.io` annotations. The ServiceMonitors need these Services too.
  service: true
  serviceMonitor:
    # -- Create ServiceMonitors for the metrics of members and workers.
    enabled: false
    # -- Scrape interval.
    interval: 30s
    # -- Labels by which your Prometheus selects the ServiceMonitors.
    labels: {}
  measurements:
    # -- Create a ServiceMonitor for one tenant's measurements.
    enabled: false
    # -- Scrape interval.
    interval: 15s
    # -- Labels by which your Prometheus selects the ServiceMonitor.
    labels: {}
    # -- Secret whose entry `key` holds an API key of that tenant.
    existingSecret: ""
  prometheusRule:
    # -- Create a PrometheusRule with the alerts.
    enabled: false
    # -- Labels by which your Prometheus selects the rule.
    labels: {}
  dashboard:
    # -- Create a ConfigMap with both Grafana dashboards.
    enabled: false
    # -- Labels by which Grafana's sidecar finds the ConfigMap.
    labels:
      grafana_dashboard: "1"

## Pods

podDisruptionBudget:
  # -- Limit how many members and workers a node drain may stop at once.
  enabled: true
  # -- Number of members that a drain may stop. A majority must keep running, so five members allow at most 2.
  maxUnavailable: 1

topologySpread:
  # -- With `DoNotSchedule`, a member stays pending if the members cannot be spread evenly over the nodes.
  whenUnsatisfiable: ScheduleAnyway

serviceAccount:
  # -- Create a ServiceAccount without any role.
  create: true
  # -- If empty, the name is that of the release, or `default` if the chart creates no account.
  name: ""
  # -- Annotations of the ServiceAccount.
  annotations: {}

# -- User and groups of all pods. On OpenShift, set all three to null.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001

# -- Annotations of the pods of members and workers.
podAnnotations: {}
# -- Labels of the pods of members and workers.
podLabels: {}
# -- Node selector of members, workers and Jobs.
nodeSelector: {}
# -- Tolerations of members, workers and Jobs.
tolerations: []
# -- Affinity of the members.
affinity: {}
# -- Priority class of members and workers.
priorityClassName: ""
# -- Additional volumes of members and workers.
extraVolumes: []
# -- Additional mounts of members and workers.
extraVolumeMounts: []

## Names, additional objects and use as a subchart

# -- Replaces the chart's name in the names and labels of objects.
nameOverride: ""
# -- Replaces the whole prefix of the objects' names.
fullnameOverride: ""
# -- Labels of all objects and pods, except the members' volume claims.
commonLabels: {}
# -- Additional objects, given as YAML or as text. The chart renders each one as a template.
extraObjects: []

# -- For the `condition` of a parent chart's dependency.
enabled: true
global:
  # -- Replaces the registry in `image.repository`.
  imageRegistry: ""
  # -- Added to `imagePullSecrets`. Each entry is a name or `{name: …}`.
  imagePullSecrets: []

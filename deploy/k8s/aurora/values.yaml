# Settings of the Aurora chart. The AURORA_ and CLUSTER_ variables are described in docs/reference/configuration.md.
# values.schema.json rejects unknown keys and invalid values.

# Replaces the chart's name in the names of objects.
nameOverride: ""
# Replaces `<release>-<chart>` in the names of objects.
fullnameOverride: ""
# Labels on every object and pod. The selector labels (app.kubernetes.io/name and /instance) cannot be overridden.
commonLabels: {}
# Annotations on every object; those of the pods are `podAnnotations`.
commonAnnotations: {}
# Annotations of the StatefulSet only.
statefulSetAnnotations: {}

# Number of nodes in the StatefulSet. More than 1 needs `cluster.enabled`; in active_active, those after the third normally become leaves. Scaling down leaves the claims in place.
replicaCount: 3

# Further nodes as a Deployment without claims (CLUSTER_HUB=never). They serve like the others, and the pods of the StatefulSet are
# their hubs. `autoscaling` then scales the leaves. Enable them after all pods run this version.
leaves:
  enabled: false
  replicaCount: 3

# The image, see deploy/images/Containerfile.
image:
  # Prefix of `repository`. Empty: Docker Hub.
  registry: ""
  # One image holds both processes and aurora-ctl, so a pod never mixes versions.
  repository: aurora
  # Default: the chart's appVersion.
  tag: ""
  # `sha256:…`; overrides the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Names of secrets with registry credentials, as `- name: x`.
imagePullSecrets: []
# The image of `helm test`, if the main image has no bash.
testImage: ""

dataPlane:
  # Event loops, one thread each; 0 = one for each core of the CPU limit, or of the machine if there is no limit.
  loops: 2
  drain:
    # After SIGTERM: /readyz returns 503 while connections are still accepted, so endpoints can catch up (AURORA_SERVER_DRAIN_GRACE).
    graceSeconds: 5
    # Time for running requests to finish after that (AURORA_SERVER_DRAIN_TIMEOUT). null: until 30 s before the end of
    # terminationGracePeriodSeconds while another node serves, and otherwise at most 120 s.
    timeoutSeconds: null
  # No CPU limit: a throttled event loop stalls every stream on it.
  resources:
    requests: {cpu: 500m, memory: 256Mi}
    limits: {memory: 1Gi}
  # Extra environment variables, as in a pod: {name, value} or {name, valueFrom}. A secret needs a secretKeyRef.
  extraEnv: []
  # Extra mounts of `extraVolumes`.
  extraVolumeMounts: []

controlPlane:
  # native: a sidecar that starts before and stops after the data plane (Kubernetes 1.29+). container: a second plain
  # container, which stops together with the data plane, so policy is not updated while streams drain.
  mode: native
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # Extra environment variables, as in a pod. A secret needs a secretKeyRef.
  extraEnv: []
  # Extra mounts of `extraVolumes`.
  extraVolumeMounts: []

# Extra environment variables of both processes, as in a pod. It replaces a variable of the chart with the same name, and `extraEnv` of
# one process replaces both. Services, seeds and the NetworkPolicy follow literal values of CLUSTER_ variables. A secret needs a secretKeyRef.
extraEnv: []
# ConfigMaps and Secrets whose entries both processes get as variables, as in a pod. The chart's variables take precedence.
envFrom: []
# Containers that run before both processes, as in a pod. `restartPolicy: Always` makes one a sidecar.
initContainers: []

# The address every listener binds: "0.0.0.0", or "::" for IPv6 and dual stack. Empty: the family of the pod's address.
listenAddress: ""

cluster:
  # CLUSTER_ENABLED. May be turned on later: nothing is migrated, nothing immutable changes.
  enabled: true
  # active_active: every node serves. active_passive: one node at a time sends requests to providers, the others forward to it
  # and take over; needs persistence. single_node: every node serves and none leads. All modes replicate policy.
  failoverMode: active_active
  # active_passive: lan takes over about 1.5 s after a crash, aggressive 0.6 s but may fail over spuriously on busy machines.
  electionProfile: lan
  # active_passive: what a node that is not active does with a request: forward it, or reject it with 503.
  passiveBehavior: forward
  # active_passive: with `serve`, nodes without a majority keep serving, so both sides of a partition can call providers.
  # Unset: reject.
  withoutQuorum: ""
  # active_active: /traffic returns 503 in the other regions while this one can serve. The same in every region.
  primaryRegion: ""
  # Through which peers a node sends requests for a provider that it cannot reach: those of its region, any, or off.
  # auto: region, but off if the client port has TLS and the cluster has none.
  providerForwarding: auto
  # CLUSTER_REGION and CLUSTER_ZONE. Voters are spread over zones, and providers can be bound to regions.
  region: ""
  zone: ""
  # Take the zone from this label of the pod instead, e.g. topology.kubernetes.io/zone where the cluster copies it onto pods.
  zoneFromPodLabel: ""
  # Prefix of the node id. Needed if releases with the same name in several Kubernetes clusters form one Aurora cluster.
  nodeIdPrefix: ""
  # Extra seeds as host:port (other regions), in addition to this release's own pods.
  seedNodes: []
  # Number of nodes that bootstrap the cluster. null: min(replicaCount, 3), or pod 0 alone when there is one replica.
  bootstrapExpect: null
  # CLUSTER_LABEL keeps clusters that share addresses apart.
  label: ""
  # CLUSTER_ADVERTISE_URL: the public URL of the nodes, shown in status.
  advertiseUrl: ""
  # Seconds between heartbeat records.
  heartbeatIntervalSeconds: 30
  # serve or refuse when no member was reachable for `maxStaleness`, 15s or more (and at startup, if none responds).
  stalePolicy: serve
  maxStaleness: 5m
  gossip:
    # Encrypt gossip. The key is generated once, unless you supply it.
    encryption: true
    # Secret with the keyring: base64 keys of 16, 24 or 32 bytes, comma-separated, the first one encrypts.
    existingSecret: ""
    existingSecretKey: gossip-keys
    # Or the keyring itself; the chart puts it into its own secret.
    keys: ""
  tls:
    # Mutual TLS between nodes (7947) and TLS for the admin API (7949). Turning it on or off cuts links between old and new
    # pods until all have rolled; traffic continues.
    enabled: true
    # selfSigned: a hook generates a CA and a certificate once and keeps them. existingSecret: tls.crt, tls.key and ca.crt in
    # your secret. certManager: a Certificate for your issuer.
    mode: selfSigned
    existingSecret: ""
    # certManager: {name: …, kind: Issuer}. Use a dedicated CA.
    issuerRef: {}
    # Validity of the self-signed certificate and its CA. Delete the secret and upgrade to renew.
    selfSignedDays: 3650

auth:
  # Secret with the admin token (AURORA_MASTER_KEY). Empty: the chart keeps `masterKey`, or generates one.
  existingSecret: ""
  existingSecretKey: master-key
  masterKey: ""
  # SSO with OpenID Connect (docs/reference/admin-access.md). Empty issuer: admin tokens only.
  oidc:
    issuer: ""
    clientId: ""
    # Secret with the client's secret. Empty: a public client.
    existingSecret: ""
    existingSecretKey: client-secret
    # The public client of `aurora-ctl login`. Empty: the same client.
    cliClientId: ""
    scopes: [openid, email, profile]
    groupsClaim: groups
    # GROUP=viewer, operator or admin, or GROUP=team:/user/path.
    roles: []
    defaultRole: ""
  # Sign-in for developers (docs/reference/sign-in.md), with a client of its own. Empty issuer: off.
  signIn:
    issuer: ""
    clientId: ""
    # Secret with the client's secret. Empty: a public client.
    existingSecret: ""
    existingSecretKey: client-secret
    # The origin at which developers reach the gateway, such as https://ai.example.com.
    publicUrl: ""
    userClaim: email
    # GROUP=KEY, with the name of an API key.
    keys: []
    # Addresses or CIDR ranges of the ingress controller or load balancer.
    trustedProxies: []

encryption:
  # Secret with the key that encrypts stored provider credentials (AURORA_ENCRYPTION_KEY): base64 of 32 bytes. If it is lost, so are
  # the credentials. Empty: the chart keeps `key`, or generates one.
  existingSecret: ""
  existingSecretKey: encryption-key
  key: ""
  # The second key during a rotation (AURORA_ENCRYPTION_KEY_PREVIOUS; docs/reference/rotation.md), in the same
  # place: the name of its entry in `existingSecret`, or the key itself.
  existingSecretPreviousKey: ""
  previousKey: ""

providers:
  # Provider keys by variable name, e.g. OPENAI_API_KEY. Mounted as files, given as OPENAI_API_KEY_FILE.
  apiKeys: {}
  # Or your own Secret, and which of its keys to use: OPENAI_API_KEY, openai-api-key, or {name: OPENAI_API_KEY, key: token}.
  # A rotated key takes effect without a restart.
  existingSecret: ""
  existingSecretKeys: []
  # Other provider variables: OPENAI_BASE_URL, OPENAI_MODELS, AZURE_API_VERSION, …
  env: {}

# aurora.toml, as text. Environment variables take precedence. Secrets are not allowed here.
config: ""

# Policy that a Job applies after each sync (docs/reference/helm-chart.md#policy-in-values).
policy:
  # A list of documents as for `aurora-ctl apply`: {kind, name, spec}. An empty list prunes all that the release owns.
  documents: null
  # Your ConfigMap with more documents, in entries named *.yaml or *.json.
  existingConfigMap: ""
  # Secrets that documents refer to as file:/secrets/SECRET/KEY.
  secrets: []
  # Only entities of this owner are pruned. Empty: helm-, `cluster.nodeIdPrefix` and the name of the StatefulSet.
  owner: ""

# The Jobs that generate secrets, check the release and apply policy.
hooks:
  # What is checked before an install or upgrade: settings, image or none. auto: settings, unless they may depend on
  # something that does not exist yet (docs/reference/helm-chart.md#hooks).
  check: auto
  # A Job that cannot start, for example with a wrong image, fails after this time.
  timeoutSeconds: 180
  # The image in which the Jobs run aurora-ctl. Empty: the same as `image`.
  image: ""
  # Empty: requests of 50m and 32Mi, and a limit of 256Mi.
  resources: {}
  # Metadata of their pods. Sidecars of Istio and Linkerd are off unless you turn them on here.
  podLabels: {}
  podAnnotations: {}

# AURORA_LOG_LEVEL (debug, info, warn, error) and AURORA_LOG_FORMAT (json, text).
log:
  level: info
  format: json

# Traces and metrics for an OpenTelemetry collector (docs/reference/telemetry.md). More OTEL_ variables go into `dataPlane.extraEnv`.
telemetry:
  # Such as http://collector.observability:4318, or port 4317 with the protocol grpc. Empty: nothing is sent.
  endpoint: ""
  protocol: http/protobuf
  # Exports usage rows and audit entries as OTLP logs (docs/reference/export.md).
  records: false
  # A separate endpoint for them, such as http://collector.observability:4318/v1/logs. Empty: `endpoint`.
  logsEndpoint: ""
  # Which exports include the prompts that a workflow logs: none, records, traces or all.
  content: none
  # Headers for the collector (OTEL_EXPORTER_OTLP_HEADERS), as name=value,name=value: in your own Secret, or inline.
  existingSecret: ""
  existingSecretKey: telemetry-headers
  headers: ""

# An S3 bucket with the cluster's policy, spending and backups, so that pods need no claims (docs/reference/helm-chart.md#without-volumes).
bucket:
  # s3://BUCKET/PREFIX (AURORA_STORAGE_BUCKET_URL). Empty: no bucket.
  url: ""
  # AWS_REGION of the control plane. Empty: that of the pod's identity, or else us-east-1.
  region: ""
  # The URL of a store other than Amazon S3, such as https://s3.example.com:9000 (AWS_ENDPOINT_URL_S3).
  endpoint: ""
  # Secret with the entries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, which only the control plane gets.
  # Empty: the identity of the service account.
  existingSecret: ""
  # Confirms a restore with the code that /readyz prints (AURORA_STORAGE_BUCKET_RESTORE). Write it in quotes.
  restore: ""

persistence:
  # One claim per pod. false: an emptyDir, so a deleted pod comes back as a new node and gets policy from the others, or from
  # `bucket`, which alone keeps its request log. All of `persistence` but retentionPolicy is immutable once installed
  # (README, "Immutable fields").
  enabled: true
  # Room for usage (AURORA_STORAGE_TRAFFIC_MAX_BYTES, 2 GiB by default), 0.5 GiB that stays free, policy and usage sums.
  size: 5Gi
  # Empty: the cluster's default; "-": none, for pre-provisioned volumes. Local or block storage; never NFS (SQLite's
  # write-ahead log needs one host).
  storageClass: ""
  # Metadata of the claims.
  annotations: {}
  accessModes: [ReadWriteOnce]
  # What happens to claims when the release is deleted or scaled down.
  retentionPolicy: {whenDeleted: Retain, whenScaled: Retain}

backup:
  # Scheduled backups of the whole cluster, on a second claim of each pod of the StatefulSet. With that claim, `enabled`, `claim`,
  # `size`, `storageClass` and `annotations` are immutable once installed (README, "Immutable fields").
  enabled: false
  # false: an emptyDir instead of the claim, so only the copies in the bucket outlast a pod. Needs `bucket.url`.
  claim: true
  interval: 24h
  keep: 7
  # Room for `keep` + 2 backups, and for those that you create yourself.
  size: 5Gi
  # As in `persistence`. Choose a class that does not fail together with that of the state.
  storageClass: ""
  annotations: {}

# The client API (8080).
service:
  type: ClusterIP
  port: 80
  nodePort: null
  annotations: {}
  # SingleStack, PreferDualStack or RequireDualStack, and [IPv4, IPv6] in the order wanted. Dual stack needs
  # `listenAddress` "::".
  ipFamilyPolicy: ""
  ipFamilies: []
  # LoadBalancer: its class, which Kubernetes never changes later, and who may reach it. Local keeps the addresses of
  # clients.
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""
  # TLS on 8080: secret with tls.crt and tls.key. Renewed files serve the next connections.
  tls: {existingSecret: ""}

# An Ingress to the client API (never the admin API). Responses stream for minutes: turn response buffering off and give the
# controller an idle timeout above 15 s and no total timeout. For ingress-nginx these annotations:
# proxy-buffering "off", proxy-request-buffering "off", proxy-read-timeout "3600", proxy-body-size "32m"
# (with `service.tls` also backend-protocol "HTTPS"), each after nginx.ingress.kubernetes.io/.
ingress:
  enabled: false
  className: ""
  annotations: {}
  host: ""
  # More hosts.
  hosts: []
  # One certificate for all hosts, or entries as in an Ingress: {hosts: […], secretName: …}.
  tlsSecret: ""
  tls: []

# An HTTPRoute (Gateway API) to the client API. With `service.tls` the Gateway needs a BackendTLSPolicy: `extraObjects`.
httpRoute:
  enabled: false
  annotations: {}
  # Gateways, as in an HTTPRoute: {name: …, namespace: …, sectionName: …}.
  parentRefs: []
  # Empty: all that the Gateway serves.
  hostnames: []
  filters: []
  # Responses stream for minutes: 0s is no limit. `null` omits it, for a Gateway that does not support the field.
  timeouts: {request: 0s}

# A HorizontalPodAutoscaler on CPU (needs metrics-server, and a CPU request of both containers). An upgrade keeps the number it
# chose; configure a GitOps tool to ignore `replicas` of the scaled object.
autoscaling:
  enabled: false
  # With active_passive at least the number of voters, min(replicaCount, 3).
  minReplicas: 3
  maxReplicas: 10
  targetCPUUtilizationPercentage: 70
  # Removes at most one pod every five minutes, so that each can drain its streams.
  behavior:
    scaleUp: {stabilizationWindowSeconds: 30, policies: [{type: Pods, value: 2, periodSeconds: 60}]}
    scaleDown: {stabilizationWindowSeconds: 600, policies: [{type: Pods, value: 1, periodSeconds: 300}]}

# The admin API over REST (`port`) and gRPC (`grpcPort`), with the certificate of `cluster.tls`. If disabled, use `kubectl exec … aurora-ctl`.
adminService:
  enabled: true
  type: ClusterIP
  port: 7949
  grpcPort: 7948
  annotations: {}
  # The same as in `service`.
  ipFamilyPolicy: ""
  ipFamilies: []
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""

# The Service by which nodes find each other and Prometheus finds them.
headlessService:
  annotations: {}

# For the Prometheus operator; any other Prometheus scrapes 9091 and 9092 of each pod, /metrics.
metrics:
  serviceMonitor:
    # Needs the Prometheus operator's CRDs.
    enabled: false
    interval: 30s
    scrapeTimeout: 10s
    labels: {}
    annotations: {}
    # Rules as in a ServiceMonitor, before and after the scrape.
    relabelings: []
    metricRelabelings: []
  prometheusRule:
    # The alerts of files/alerts.yml; runbooks in docs/reference/runbooks.md.
    enabled: false
    labels: {}
    annotations: {}
  grafana:
    # The dashboards of files/dashboards as a ConfigMap that Grafana's sidecar finds by its label.
    enabled: false
    labels: {grafana_dashboard: "1"}
    # Such as grafana_folder.
    annotations: {}

# Only the ports in use, in and out.
networkPolicy:
  enabled: true
  # Who may reach the client API and the admin API: lists of NetworkPolicy peers; empty = everyone.
  clientsFrom: []
  adminFrom: []
  # The metrics ports have no authentication, so they admit only the release's namespace and this one. Empty: no other one.
  prometheusNamespace: monitoring
  # NetworkPolicy peers that may reach the metrics ports instead of those two namespaces.
  metricsFrom: []
  # Peers (ipBlock) beside this release's pods that are nodes of the same cluster.
  nodesFrom: []
  # Ports of providers, on any address but those of cloud metadata. The ports of URLs in these values are added;
  # without 443 in this list, only toward pods.
  providerPorts: [443]
  # eks or gke: allows the credential endpoint of EKS Pod Identity or GKE Workload Identity, for `api_key = "instance"`
  # or, with eks, for `bucket`.
  podIdentity: ""
  # More egress rules, as in a NetworkPolicy (a provider in the cluster, a proxy).
  extraEgress: []

# Allows one pod to be evicted at a time.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1
  # IfHealthyBudget on clusters where a broken pod must not be evicted.
  unhealthyPodEvictionPolicy: AlwaysAllow

serviceAccount:
  # The gateway does not use the Kubernetes API, so no token is mounted.
  create: true
  name: ""
  annotations: {}

# Allows a call of ten minutes, and 30 s for the control plane to leave. A pod stops as soon as its last request ends.
terminationGracePeriodSeconds: 660
# How long a new pod must be ready before the next one is replaced. Above 0, newer versions of Kubernetes (1.37) stop all
# pods at once in an upgrade that begins before they were ready for so long.
minReadySeconds: 0
# As in a StatefulSet.
updateStrategy: {type: RollingUpdate}

# Probe timings. Paths and ports are fixed.
probes:
  startup: {periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 120}
  readiness: {periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2}
  liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}

# uid, gid and fsGroup are the image's; the root filesystem is read-only.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# Without a labelSelector each gets this release's.
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
affinity: {}
# Two nodes on one machine: soft avoids it, hard forbids it, none allows it. Ignored when `affinity` is set.
podAntiAffinity: soft
nodeSelector: {}
tolerations: []
priorityClassName: ""

# Metadata of the pods only.
podAnnotations: {}
podLabels: {}
# More volumes of the pod.
extraVolumes: []

# Extra objects of the release, as objects or strings. Templates are evaluated: {{ .Release.Name }}.
extraObjects: []

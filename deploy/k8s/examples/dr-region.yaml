# A small disaster recovery region: one node that joins the cluster of another region and replicates its policy.
# It can serve at any time. Point DNS at it when the other region is lost.
# It may use other provider keys, with their own quotas. Secrets: aurora-secrets and aurora-tls of that region, provider-keys.
replicaCount: 1
cluster:
  region: dr-central-1
  nodeIdPrefix: dr-
  failoverMode: active_active
  seedNodes: ["aurora-0.eu.example.net:7946", "aurora-1.eu.example.net:7946"]
  # Higher than the node count, so that this node only joins and never bootstraps a second cluster.
  bootstrapExpect: 16
  # Keep serving with the last known policy when the other region is unreachable.
  stalePolicy: serve
  gossip: {existingSecret: aurora-secrets}
  tls: {mode: existingSecret, existingSecret: aurora-tls}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
dataPlane:
  loops: 1
  resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 512Mi}}
controlPlane:
  resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 512Mi}}
networkPolicy:
  nodesFrom:
    - {ipBlock: {cidr: 10.10.0.0/16}}
# To take over the load, scale it up. This keeps its seeds, region and secrets:
# helm upgrade gw deploy/k8s/aurora --namespace ai --reset-then-reuse-values --set autoscaling.enabled=true
autoscaling: {enabled: false, minReplicas: 1, maxReplicas: 6}

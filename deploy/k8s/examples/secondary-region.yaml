# A small secondary for primary-region.yaml. Its pods are ready and serve what reaches them, but their /traffic returns
# 503 until the primary region has no node that can serve.
# Secrets: aurora-secrets (the same in both), aurora-tls (one CA for both), provider-keys.
replicaCount: 1
cluster:
  failoverMode: active_active
  region: us-east-1
  primaryRegion: eu-west-1
  nodeIdPrefix: us-
  seedNodes: ["aurora-0.eu.example.net:7946", "aurora-1.eu.example.net:7946"]
  # Higher than the node count, so that this region only joins and never bootstraps a second cluster.
  bootstrapExpect: 16
  gossip: {existingSecret: aurora-secrets}
  tls: {mode: existingSecret, existingSecret: aurora-tls}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
# With its disks, the region can be scaled to zero and later start without the primary.
persistence: {enabled: true}
networkPolicy:
  nodesFrom:
    - {ipBlock: {cidr: 10.10.0.0/16}}
# Enable this to let the region grow when it gets the traffic.
autoscaling: {enabled: false, minReplicas: 1, maxReplicas: 6}

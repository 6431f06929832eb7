# Two regions that both serve, one policy: this one joins eu-west-1, install that first. Clients reach their nearest region (DNS or an
# anycast address); a key revoked in one is rejected in the other as soon as the change has replicated.
# Secrets: aurora-secrets (the same in both), aurora-tls (one CA for both), provider-keys.
replicaCount: 3
cluster:
  region: us-east-1
  # Pod names are the same in both regions, but node ids must be unique.
  nodeIdPrefix: us-
  failoverMode: active_active
  # Nodes of the other region, at addresses that are reachable from this one.
  seedNodes: ["aurora-0.eu.example.net:7946", "aurora-1.eu.example.net:7946"]
  # Higher than the node count, so that this region only joins and never bootstraps a second cluster.
  bootstrapExpect: 16
  gossip: {existingSecret: aurora-secrets}
  tls: {mode: existingSecret, existingSecret: aurora-tls}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
networkPolicy:
  nodesFrom:
    - {ipBlock: {cidr: 10.10.0.0/16}}

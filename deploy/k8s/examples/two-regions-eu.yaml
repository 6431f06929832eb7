# Two regions that both serve, one policy: this one bootstraps the cluster, so install it first. Clients reach their nearest region (DNS or an
# anycast address); a key revoked in one is rejected in the other as soon as the change has replicated.
# Secrets: aurora-secrets (the same in both), aurora-tls (one CA for both), provider-keys.
replicaCount: 3
cluster:
  region: eu-west-1
  # Pod names are the same in both regions, but node ids must be unique.
  nodeIdPrefix: eu-
  failoverMode: active_active
  # Nodes of the other region, at addresses that are reachable from this one.
  seedNodes: ["aurora-0.us.example.net:7946", "aurora-1.us.example.net:7946"]
  bootstrapExpect: 3
  gossip: {existingSecret: aurora-secrets}
  tls: {mode: existingSecret, existingSecret: aurora-tls}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
networkPolicy:
  nodesFrom:
    - {ipBlock: {cidr: 10.20.0.0/16}}

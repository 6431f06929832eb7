# The primary region: all its nodes share the traffic. It bootstraps the cluster, so install it before secondary-region.yaml.
# Let DNS or a global load balancer check /traffic at the address of each region.
# Secrets: aurora-secrets (the same in both), aurora-tls (one CA for both), provider-keys.
replicaCount: 3
cluster:
  failoverMode: active_active
  region: eu-west-1
  primaryRegion: eu-west-1
  # Pod names are the same in both regions, but node ids must be unique.
  nodeIdPrefix: eu-
  # A node of the other region, at an address that is reachable from this one.
  seedNodes: ["aurora-0.us.example.net:7946"]
  bootstrapExpect: 3
  gossip: {existingSecret: aurora-secrets}
  tls: {mode: existingSecret, existingSecret: aurora-tls}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
networkPolicy:
  nodesFrom:
    - {ipBlock: {cidr: 10.20.0.0/16}}

# Two nodes: one calls providers, and the other takes over when it fails, although one of two is no majority.
# Secrets: aurora-secrets, provider-keys.
replicaCount: 2
cluster:
  failoverMode: active_passive
  # During a network partition, both sides can then call providers. If that must never happen, use ha-three-zones.yaml.
  withoutQuorum: serve
  gossip: {existingSecret: aurora-secrets}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
podAntiAffinity: hard

# Three nodes, one in each of three zones: one sends requests to providers, the others forward to it and take over within
# 1.5 s. Any one zone may fail. Secrets: aurora-secrets, provider-keys.
replicaCount: 3
cluster:
  failoverMode: active_passive
  gossip: {existingSecret: aurora-secrets}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
# A pod that finds no zone of its own waits rather than sharing one: two voters in one zone would fail together.
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
podAntiAffinity: hard
# A claim is bound where its pod runs: use a storage class that waits for the pod (WaitForFirstConsumer).
persistence: {size: 20Gi}
metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}

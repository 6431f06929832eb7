# One node at a time sends requests to providers.
replicaCount: 3
auth: {masterKey: 7c1e94b05fd3a862c07b41e9d5a3f628}
cluster:
  failoverMode: active_passive
  electionProfile: aggressive
  passiveBehavior: reject

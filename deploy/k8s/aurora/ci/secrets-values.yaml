# Every secret from secrets of one's own.
auth:
  existingSecret: aurora-own
  existingSecretKey: token
  oidc:
    issuer: https://id.example.com
    clientId: aurora
    existingSecret: aurora-own
    existingSecretKey: oidc
    roles: [platform=admin, "search=team:/search"]
  signIn:
    issuer: https://id.example.com
    clientId: aurora-developers
    existingSecret: aurora-own
    existingSecretKey: oidc
    publicUrl: https://ai.example.com
    keys: [engineering=eng]
    trustedProxies: [10.0.0.0/8]
encryption: {existingSecret: aurora-own, existingSecretKey: seal, existingSecretPreviousKey: seal-before}
cluster: {gossip: {existingSecret: aurora-own, existingSecretKey: ring}}
telemetry: {endpoint: "https://collector.example.com", protocol: grpc, existingSecret: aurora-own, existingSecretKey: otlp}
providers:
  existingSecret: provider-keys
  existingSecretKeys: [OPENAI_API_KEY, OPENAI_EAST_API_KEY]
imagePullSecrets: [{name: registry}]

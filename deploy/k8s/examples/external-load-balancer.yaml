# A cloud load balancer in front of the client API, TLS on the nodes. Give it an idle timeout above 15 s (streams) and
# no total timeout; it may check /readyz on 443. Secrets: aurora-secrets, aurora-public-tls (tls.crt, tls.key), provider-keys.
replicaCount: 3
service:
  type: LoadBalancer
  port: 443
  tls: {existingSecret: aurora-public-tls}
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
cluster:
  advertiseUrl: https://ai.example.com
  gossip: {existingSecret: aurora-secrets}
auth: {existingSecret: aurora-secrets}
encryption: {existingSecret: aurora-secrets}
providers: {existingSecret: provider-keys, existingSecretKeys: [OPENAI_API_KEY]}
# The load balancer's addresses, and the peers that may scrape metrics.
networkPolicy:
  clientsFrom: [{ipBlock: {cidr: 10.0.0.0/8}}]

cluster: &c
  enabled: yes
  seed_nodes: [a:1]
log.level: warn
server:
  <<: *c
policy:
- {kind: Provider, name: a, spec: {}}

# Settings and policy of the Aurora service. Both processes read them at startup. Reference: aurora-ctl config reference
# Apply an edit of the policy: aurora reload. Check other changes before the restart: aurora-ctl config validate

server:
  listen: 0.0.0.0:8080

metrics:
  dataplane_listen: 127.0.0.1:9091
  controlplane_listen: 127.0.0.1:9092

admin:
  master_key_file: /etc/aurora/master.key
  on_proxy_port: false

storage:
  encryption_key_file: /etc/aurora/encryption.key

# policy:
#   providers:
#     openai: {api_key: "file:/etc/aurora/openai.key"}

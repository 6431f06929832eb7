# Three Aurora nodes with mTLS, behind HAProxy. The guide is docs/guides/containers.md.
name: aurora-cluster

x-node: &node
  image: ${IMAGE:-aurora:0.7.0}
  env_file: .env # the providers' keys, and any other setting
  environment:
    AURORA_MASTER_KEY: ${AURORA_MASTER_KEY:?put a random token into .env, for signing in to the dashboard}
    # The dashboard has no TLS, so its port is published only on the host's loopback address.
    AURORA_ADMIN_REST_LISTEN: 0.0.0.0:7949
    AURORA_ADMIN_ALLOW_INSECURE: "true"
  healthcheck:
    test: [CMD, aurora, ready]
    interval: 5s
    timeout: 5s
    start_period: 90s
  restart: unless-stopped
  stop_grace_period: 660s # While another node serves, running calls get ten minutes to finish.
  read_only: true
  cap_drop: [ALL]

# Writes an invitation through n1's socket, and exits. A node that is already a member keeps its state.
x-invite: &invite
  image: ${IMAGE:-aurora:0.7.0}
  volumes: ["n1:/var/lib/aurora:ro", "invitations:/run/aurora"]
  depends_on:
    n1: {condition: service_healthy}
  network_mode: none
  read_only: true
  cap_drop: [ALL]

services:
  n1:
    <<: *node
    hostname: n1
    command: aurora run --cluster --listen 0.0.0.0:8080
    volumes: ["n1:/var/lib/aurora"]

  # These two wait for their files instead of depending on n1, so that members also start without it.
  n2:
    <<: *node
    hostname: n2
    command: aurora run --join --invitation-file /run/aurora/n2 --listen 0.0.0.0:8080
    volumes: ["n2:/var/lib/aurora", "invitations:/run/aurora:ro"]
  n3:
    <<: *node
    hostname: n3
    command: aurora run --join --invitation-file /run/aurora/n3 --listen 0.0.0.0:8080
    volumes: ["n3:/var/lib/aurora", "invitations:/run/aurora:ro"]

  invite-n2:
    <<: *invite
    command: aurora-ctl cluster invite --valid 5m --out /run/aurora/n2
  invite-n3:
    <<: *invite
    command: aurora-ctl cluster invite --valid 5m --out /run/aurora/n3

  haproxy:
    image: haproxy:2.8
    command: haproxy -db -f /usr/local/etc/haproxy/haproxy.cfg
    ports: ["8080:8080", "127.0.0.1:7949:7949"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    # Without this, `up --wait` would take the exit of these two for a failure.
    depends_on:
      invite-n2: {condition: service_completed_successfully}
      invite-n3: {condition: service_completed_successfully}
    restart: unless-stopped
    stop_signal: SIGUSR1 # HAProxy lets running responses finish.
    stop_grace_period: 135s
    read_only: true
    cap_drop: [ALL]

volumes:
  n1:
  n2:
  n3:
  invitations:

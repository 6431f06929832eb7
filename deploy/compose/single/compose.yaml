# One Aurora node. The guide is docs/guides/containers.md.
name: aurora

services:
  aurora:
    image: ${IMAGE:-aurora:0.7.0}
    command: aurora run --listen 0.0.0.0:8080
    ports: ["8080:8080", "127.0.0.1:7949:7949"]
    volumes: ["state:/var/lib/aurora"]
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
    stop_grace_period: 135s # Running streams get two minutes to finish.
    read_only: true
    cap_drop: [ALL]

volumes:
  state:

# Three members on one machine, with Prometheus and Grafana, for demonstrations and development.
# Do not use it in production, because all members stop if the machine fails.
#
#   export INQUISITOR_API_KEY=$(openssl rand -hex 24) INQUISITOR_CLUSTER_SECRET=$(openssl rand -hex 32)
#   docker compose -f deployments/docker/compose.yaml up --build --detach --wait
name: inquisitor

x-member: &member
  image: ghcr.io/wadelabs/inquisitor:v0.1.0
  # The first member builds the image for all three.
  pull_policy: never
  environment: &environment
    LOG_LEVEL: info
    LOG_FORMAT: json
    API_KEY: ${INQUISITOR_API_KEY:?set it to a random text, for example with openssl rand -hex 24}
    CLUSTER_SECRET: ${INQUISITOR_CLUSTER_SECRET:?set it to a random text, for example with openssl rand -hex 32}
    # If this is empty, the members make one key for the ledger, and share it.
    LEDGER_KEY: ${INQUISITOR_LEDGER_KEY:-}
    RAFT_PEERS: inquisitor-0:4321,inquisitor-1:4321,inquisitor-2:4321
    SHUTDOWN_TIMEOUT: 25s
  restart: unless-stopped
  stop_grace_period: 35s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 2g
  tmpfs: [/tmp]
  healthcheck:
    test: [CMD, inquisitor, --server, "http://127.0.0.1:8000", raft, status]
    interval: 10s
    timeout: 5s
    retries: 6
    start_period: 60s

services:
  inquisitor-0:
    <<: *member
    build:
      context: ../..
      dockerfile: deployments/docker/Dockerfile
    hostname: inquisitor-0
    environment: { <<: *environment, RAFT_NODE_ID: inquisitor-0 }
    ports: ["127.0.0.1:8000:8000"]
    volumes:
      - data-0:/app/data
      - artifacts-0:/app/artifacts
      - cache-0:/var/cache/inquisitor
      - ./manifests:/app/manifests:ro
  inquisitor-1:
    <<: *member
    hostname: inquisitor-1
    environment: { <<: *environment, RAFT_NODE_ID: inquisitor-1 }
    ports: ["127.0.0.1:8001:8000"]
    volumes:
      - data-1:/app/data
      - artifacts-1:/app/artifacts
      - cache-1:/var/cache/inquisitor
      - ./manifests:/app/manifests:ro
  inquisitor-2:
    <<: *member
    hostname: inquisitor-2
    environment: { <<: *environment, RAFT_NODE_ID: inquisitor-2 }
    ports: ["127.0.0.1:8002:8000"]
    volumes:
      - data-2:/app/data
      - artifacts-2:/app/artifacts
      - cache-2:/var/cache/inquisitor
      - ./manifests:/app/manifests:ro

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../prometheus/prometheus.yaml:/etc/prometheus/prometheus.yaml:ro
      - ../prometheus/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    secrets: [inquisitor-key]
    command: [--config.file=/etc/prometheus/prometheus.yaml, --storage.tsdb.path=/prometheus]

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    environment:
      # The port is published on loopback only. Anyone can view the dashboards, but editing needs a login.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/dashboard.json
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboard.json:/var/lib/grafana/dashboards/dashboard.json:ro
      - ../grafana/measurements.json:/var/lib/grafana/dashboards/measurements.json:ro
      - grafana:/var/lib/grafana

secrets:
  # Prometheus uses this key to read the measurements.
  inquisitor-key:
    environment: INQUISITOR_API_KEY

volumes:
  data-0:
  data-1:
  data-2:
  artifacts-0:
  artifacts-1:
  artifacts-2:
  cache-0:
  cache-1:
  cache-2:
  prometheus:
  grafana:

# Four nodes. Each is configured with the address of the previous one, and finds the others by gossip, in whatever order they start.
# Run `docker compose up --build`, then open http://localhost:8080. `docker compose exec node1 gimps-node status` shows a single node,
# and `docker compose logs -f --no-log-prefix` prints the JSON lines of all four, ready for jq. This file needs Compose 2.
name: gimps-node

x-environment: &environment
  # Within the compose network, each node serves HTTP under its service name. Only node1's ports are published, and only to this machine.
  GIMPS_NODE_HTTP_HOST: 0.0.0.0
  GIMPS_NODE_HTTP_ALLOW: node1,node2,node3,node4
  # After `gimps-node leave` a node stays idle. If it exited, Docker would restart it, and it would search again.
  GIMPS_NODE_STAY_AFTER_LEAVE: "true"
  # If this variable is set, in the shell or in .env, the page asks for it as its password.
  # Set it if you add a network key: otherwise each node makes its own, and the page cannot show the others.
  GIMPS_NODE_HTTP_PASSWORD:

x-node: &node
  image: gimps-node
  init: true
  user: node
  # A node's stderr joins its log, which then has only JSON.
  entrypoint: [sh, -c, 'case $$1 in run | join) exec 2>&1 ;; esac; exec "$$0" "$$@"', gimps-node]
  restart: unless-stopped
  # Long enough to save the running tests.
  stop_grace_period: 15s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, bash, /app/bin/healthcheck.sh]
    interval: 30s
    timeout: 30s
    retries: 5
    start_period: 30s
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }

# Only node1 builds the image, because Docker fails if several services build the same new tag at once.
x-other: &other
  <<: *node
  pull_policy: never
  depends_on: [node1]

services:
  node1:
    <<: *node
    build: .
    command: run --port 5001 --host 0.0.0.0 --advertise node1:5001 --http 8080 --http-peers http://node2:8080,http://node3:8080,http://node4:8080 --data-dir /data
    environment:
      <<: *environment
    ports: ["127.0.0.1:5001:5001", "127.0.0.1:8080:8080"]
    volumes: ["node1:/data"]

  node2:
    <<: *other
    command: run --port 5002 --host 0.0.0.0 --advertise node2:5002 --peers node1:5001 --http 8080 --data-dir /data
    environment:
      <<: *environment
    volumes: ["node2:/data"]

  node3:
    <<: *other
    command: run --port 5003 --host 0.0.0.0 --advertise node3:5003 --peers node2:5002 --http 8080 --data-dir /data
    environment:
      <<: *environment
    volumes: ["node3:/data"]

  node4:
    <<: *other
    command: run --port 5004 --host 0.0.0.0 --advertise node4:5004 --peers node3:5003 --http 8080 --data-dir /data
    environment:
      <<: *environment
    volumes: ["node4:/data"]

volumes:
  node1:
  node2:
  node3:
  node4:

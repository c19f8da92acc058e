# Three nodes on one machine, for trying a cluster. docs/operate/deploy.md has the steps.
name: cerberus

x-environment: &environment
  CERBERUS_LISTEN: ":7411"
  CERBERUS_JOIN: node1:7411,node2:7411,node3:7411
  CERBERUS_EXPECT: "3"
  CERBERUS_ADMINS: ${CERBERUS_ADMINS:?set it to the address that cerberus role whoami prints}
  CERBERUS_TOKEN_FILE: /run/secrets/token
  CERBERUS_SETUP_DIR: /etc/cerberus/setup

x-setup: &setup
  type: bind
  source: ./cluster/setup
  target: /etc/cerberus/setup
  read_only: true
  bind: { create_host_path: false }

x-container: &container
  image: cerberus:${CERBERUS_VERSION:?set it to the tag that docker load printed}
  # The image comes from `docker load`; one of this name in a public registry is not ours.
  pull_policy: never
  restart: unless-stopped
  mem_limit: 4g
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  # Compose mounts the secrets and the setup with their owners and modes on the host.
  group_add: ["${CERBERUS_GROUP:?set it to the number of the group that may read ./cluster}"]

x-node: &node
  <<: *container
  command: [node]
  stop_grace_period: 60s
  secrets: [token]
  # Passes while the node answers, even without a leader.
  healthcheck:
    test: [CMD, /usr/bin/cerberus, status]
    start_period: 60s

x-worker: &worker
  <<: *container
  profiles: [workers]
  environment:
    CERBERUS_NODE: https://node1:7411,https://node2:7411,https://node3:7411
    CERBERUS_HOME: /var/lib/cerberus/home
  # Longer than --stop-timeout.
  stop_grace_period: 10m30s
  secrets: [pool]
  # An anonymous volume gives each replica a cache of its own.
  volumes: [/var/lib/cerberus]
  # Compose then stops the workers first, so that they can report their results.
  depends_on: [node1, node2, node3]

services:
  node1:
    <<: *node
    environment: { <<: *environment, CERBERUS_ADVERTISE: "node1:7411" }
    ports: ["127.0.0.1:7411:7411"]
    volumes: ["node1:/var/lib/cerberus", *setup]
  node2:
    <<: *node
    environment: { <<: *environment, CERBERUS_ADVERTISE: "node2:7411" }
    ports: ["127.0.0.1:7412:7411"]
    volumes: ["node2:/var/lib/cerberus", *setup]
  node3:
    <<: *node
    environment: { <<: *environment, CERBERUS_ADVERTISE: "node3:7411" }
    ports: ["127.0.0.1:7413:7411"]
    volumes: ["node3:/var/lib/cerberus", *setup]
  miner:
    <<: *worker
    command: [mine, --pool=/run/secrets/pool, --cache-dir=/var/lib/cerberus/cache, --stop-timeout=10m]
  validator:
    <<: *worker
    command: [validate, --pool=/run/secrets/pool, --cache-dir=/var/lib/cerberus/cache, --stop-timeout=10m]

secrets:
  token:
    file: ./cluster/founding.token
  pool:
    file: ./cluster/pool.key

volumes:
  node1:
  node2:
  node3:

# A Slurm with accounting, three nodes and some load, and FLURM as its shadow.
# Tested with podman, not with Docker's engine (docs/develop/migration-tests.md).
x-service: &service
  init: true
  environment: {SLURM_CONF: /config/slurm-migration-e2e.conf}
  volumes: ["munge:/run/munge", "run:/run/slurm", "state:/var/spool/slurmctld", "work:/var/spool/work"]

services:
  mysql:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: mysql
    command: /scripts/start-mysql.sh
    networks: {migration-net: {ipv4_address: 172.31.0.5}}
  slurm-dbd:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: slurm-dbd
    command: /scripts/start-slurm-dbd.sh
    networks: {migration-net: {ipv4_address: 172.31.0.6}}
  slurm-controller:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: slurm-controller
    command: /scripts/start-slurm-controller.sh
    networks: {migration-net: {ipv4_address: 172.31.0.10}}
  slurm-node-1:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: slurm-node-1
    command: /scripts/start-slurm-node.sh
    networks: {migration-net: {ipv4_address: 172.31.0.11}}
  slurm-node-2:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: slurm-node-2
    command: /scripts/start-slurm-node.sh
    networks: {migration-net: {ipv4_address: 172.31.0.12}}
  flurm-controller:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.flurm-migration}
    hostname: flurm-controller
    command: /scripts/start-flurm-shadow.sh
    networks: {migration-net: {ipv4_address: 172.31.0.20}}
    ports: ["127.0.0.1:8080:8080"]
  flurm-node-1:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.flurm-migration}
    hostname: flurm-node-1
    command: /scripts/start-slurm-node.sh flurmnd
    networks: {migration-net: {ipv4_address: 172.31.0.21}}
  test-orchestrator:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.test-runner}
    hostname: test-orchestrator
    command: sleep infinity
    networks: {migration-net: {ipv4_address: 172.31.0.100}}
  load-generator:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.test-runner}
    hostname: load-generator
    command: /scripts/generate-load.sh
    networks: {migration-net: {ipv4_address: 172.31.0.101}}

networks:
  migration-net:
    name: flurm-migration-e2e
    ipam: {config: [{subnet: 172.31.0.0/24}]}

volumes:
  munge: {name: flurm-migration-e2e-munge}
  run: {name: flurm-migration-e2e-run}
  state: {name: flurm-migration-e2e-state}
  work: {name: flurm-migration-e2e-work}

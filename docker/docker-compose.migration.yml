# A Slurm of one node, and FLURM as its shadow.
# Tested with podman, not with Docker's engine (docs/develop/migration-tests.md).
x-service: &service
  init: true
  environment: {SLURM_CONF: /config/slurm-migration.conf}
  volumes: ["munge:/run/munge", "run:/run/slurm", "state:/var/spool/slurmctld", "work:/var/spool/work"]

services:
  slurm-controller:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: slurm-controller
    command: /scripts/start-slurm-controller.sh
    networks: {migration-net: {ipv4_address: 172.30.0.10}}
  slurm-node:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.slurm-full}
    hostname: compute-node-1
    command: /scripts/start-slurm-node.sh
    networks: {migration-net: {ipv4_address: 172.30.0.11}}
  flurm-controller:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.flurm-migration}
    hostname: flurm-controller
    command: /scripts/start-flurm-shadow.sh
    networks: {migration-net: {ipv4_address: 172.30.0.20}}
    ports: ["127.0.0.1:8080:8080"]
  test-runner:
    <<: *service
    build: {context: .., dockerfile: docker/Dockerfile.test-runner}
    hostname: test-runner
    command: sleep infinity
    networks: {migration-net: {ipv4_address: 172.30.0.100}}

networks:
  migration-net:
    name: flurm-migration
    ipam: {config: [{subnet: 172.30.0.0/24}]}

volumes:
  munge: {name: flurm-migration-munge}
  run: {name: flurm-migration-run}
  state: {name: flurm-migration-state}
  work: {name: flurm-migration-work}

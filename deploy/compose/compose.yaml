# Three nodes, two gateways and a balancer on one machine. `employee-gateway setup --platform compose` writes this file into a project,
# with passwords.env and gateway.env. From the project's folder:
#   docker compose --env-file deploy/compose/passwords.env -f deploy/compose/compose.yaml up --build
# docs/containers.md has the commands to begin a new cluster, plan, release, back up and restore.
name: employees

x-node: &node
  image: employee-node
  build:
    context: ../..
    dockerfile: deploy/Dockerfile
    target: node
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # A leader hands over first, which takes milliseconds, and then finishes its log.
  stop_grace_period: 15s
  # For the passwords of further users, such as the user of the shards.
  env_file: passwords.env
  configs: [{ source: nodes, target: /etc/employees/config.yaml }]

x-gateway: &gateway
  image: employee-gateway
  build: &gateway-build
    context: ../..
    dockerfile: deploy/Dockerfile
    target: gateway
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # STOP_DELAY_MS, STOP_TIMEOUT_MS and some more.
  stop_grace_period: 20s
  networks: [default, proxy]
  env_file: gateway.env
  environment:
    TARANTOOL_USER: gateway
    # Two checks of the balancer.
    STOP_DELAY_MS: 1000
    TARANTOOL_PASSWORD_FILE: /etc/passwords/current
    TARANTOOL_NEXT_PASSWORD_FILE: /etc/passwords/next
    # One in gateway.env would conflict with the file.
    TARANTOOL_PASSWORD: ''
  volumes: ['passwords:/etc/passwords:ro']
  depends_on:
    passwords: { condition: service_completed_successfully }
  configs: [{ source: cluster, target: /etc/employees/config.yaml }]

x-node-environment:
  &node-environment # Empty nodes begin a new cluster only if each has this file, so that lost volumes do not become an empty database.
  RECORDS_FOUNDING_PERMIT: var/new-cluster
  RECORDS_EXPECTS_ARCHIVE: 'true'
  ADMIN_PASSWORD: ${ADMIN_PASSWORD:?see passwords.env.example}
  REPLICATOR_PASSWORD: ${REPLICATOR_PASSWORD:?see passwords.env.example}
  GATEWAY_PASSWORD: ${GATEWAY_PASSWORD:?see passwords.env.example}

x-tools: &tools
  image: employee-tools
  build:
    context: ../..
    dockerfile: deploy/Dockerfile
    target: tools
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # Custom operations can need the variables of the gateways.
  env_file: [gateway.env, passwords.env]
  configs: [{ source: cluster, target: /etc/employees/config.yaml }]

services:
  instance001:
    <<: *node
    environment: { TT_INSTANCE_NAME: instance001, <<: *node-environment }
    volumes: ['instance001:/opt/tarantool/employees/var']
  instance002:
    <<: *node
    environment: { TT_INSTANCE_NAME: instance002, <<: *node-environment }
    volumes: ['instance002:/opt/tarantool/employees/var']
  instance003:
    <<: *node
    environment: { TT_INSTANCE_NAME: instance003, <<: *node-environment }
    volumes: ['instance003:/opt/tarantool/employees/var']

  # Writes the password files of the gateways, and exits. Compose cannot give a read-only container secrets from variables.
  passwords:
    image: employee-gateway
    build: *gateway-build
    read_only: true
    network_mode: none
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    environment:
      CURRENT: ${GATEWAY_PASSWORD:?see passwords.env.example}
      NEXT: ${GATEWAY_NEXT_PASSWORD:-}
    volumes: ['passwords:/etc/passwords']
    working_dir: /etc/passwords
    entrypoint: [sh, -ec, 'umask 077; printenv CURRENT >new; mv new current; printenv NEXT >new; mv new next']

  gateway1:
    <<: *gateway
  gateway2:
    <<: *gateway

  balancer:
    image: haproxy:3.2.4-alpine
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    networks: [proxy]
    ports: ['127.0.0.1:8080:8080']
    configs: [{ source: balancer, target: /usr/local/etc/haproxy/haproxy.cfg }]
    depends_on:
      gateway1: { condition: service_healthy }
      gateway2: { condition: service_healthy }

  # The continuous backup. Its folder is below the volume, so that it can be moved away after a restore.
  archive:
    <<: *tools
    command: [archive, /archive/current, --keep, 7d]
    restart: unless-stopped
    stop_grace_period: 60s
    volumes: ['archive:/archive', /tmp]

  # Runs a command of employee-gateway beside the nodes: docker compose ... run --rm tools plan. With a profile, `up` skips it.
  tools:
    <<: *tools
    profiles: [tools]
    # /tmp is a volume, because the copy that verifies a backup would take memory in a tmpfs.
    volumes: ['backups:/backups', 'archive:/archive', /tmp]

  # Restores a backup into the volumes of the stopped nodes: docker compose ... run --rm restore monday.
  restore:
    <<: *tools
    profiles: [tools]
    network_mode: none
    volumes:
      - backups:/backups
      - archive:/archive
      - /tmp
      - instance001:/nodes/instance001
      - instance002:/nodes/instance002
      - instance003:/nodes/instance003
    # The former data and its archive are moved aside only after every volume has its restored files.
    entrypoint:
      - sh
      - -ec
      - |
        DATA_DIR=/tmp/restored employee-gateway restore "$$@"
        move_aside() {
          if [ ! -e "$$1" ]; then return; fi
          former=$$(mktemp -d "$$1-until-$$(date -u +%Y%m%dT%H%M%SZ)-XXX")
          mv -T "$$1" "$$former"
          echo "Moved $$1 to $$former"
        }
        volumes=''
        for volume in /nodes/*; do
          node=$${volume##*/}
          if [ ! -d "/tmp/restored/$$node" ]; then continue; fi
          # Tarantool locks the directory of its log.
          if [ -d "$$volume/lib/$$node" ] && ! flock -n "$$volume/lib/$$node" true; then
            echo "Nothing was replaced: stop $$node first" >&2
            exit 1
          fi
          rm -rf "$$volume/lib-incoming"
          mkdir "$$volume/lib-incoming"
          mv "/tmp/restored/$$node" "$$volume/lib-incoming/"
          volumes="$$volumes $$volume"
        done
        for volume in $$volumes; do move_aside "$$volume/lib"; done
        for volume in $$volumes; do mv -T "$$volume/lib-incoming" "$$volume/lib"; done
        move_aside /archive/current
      - restore

networks:
  # Has fixed addresses, because TRUSTED_PROXIES in gateway.env names them.
  proxy:
    ipam: { config: [{ subnet: 172.31.255.240/28 }] }

configs:
  cluster: { file: ../config.yaml }
  nodes: { file: node-config.yaml }
  balancer: { file: haproxy.cfg }

volumes:
  instance001:
  instance002:
  instance003:
  passwords:
  backups:
  archive:

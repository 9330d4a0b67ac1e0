version: "3.8"
services:
  mounts:
    image: app:1
    volumes:
      - outside:/nocopy:nocopy
      - outside:/ro:ro
      - type: volume
        target: /anonymous
        read_only: true
        volume: {nocopy: true}
      - type: bind
        source: /bare
        target: /bare
        bind: {}
      - type: tmpfs
        target: /empty
        tmpfs: {}
      - type: tmpfs
        target: /ro
        read_only: true
        tmpfs: {size: 0}
      - type: volume
        source: data
        target: /z
        consistency: cached
      - /ro:/nocopy:ro,cached
      - opts:/opts
      - empty:/empty
  image:
    image: docker.io/team/nginx
    hostname: ""
    user: ""
    stop_signal: ""
  onHost:
    image: localhost:5000/app
    networks: [default, outside, ipamDriver, ipamEmpty, ipamNoSubnet, nameless]
    deploy:
      placement:
        constraints: []
        preferences: []
      update_config:
        failure_action: continue
        order: stop-first
  manyPorts:
    image: app
    ports:
      - "8001-8020:8001-8020"
      - "80"
  noNetworks:
    image: app
    networks: []
    healthcheck: {disable: false, test: []}
    credential_spec: {}
    extra_hosts: ["bare"]
    env_file: []
    environment: {}
    ports: []
    restart: "always:3"
    configs:
      - source: late
    deploy:
      endpoint_mode: ""
      restart_policy: {condition: ""}
      resources:
        reservations: {generic_resources: []}
      labels: {}
  credential:
    image: app
    configs: [late]
    credential_spec: {config: early}
    stop_grace_period: 100us
    deploy:
      mode: ""
      restart_policy: {window: 0s}
      resources:
        limits: {cpus: "0.001"}
        reservations: {cpus: "0.25", memory: "0"}
  numbers:
    image: app
    command: ["1", "2"]
    deploy:
      replicas: 2
      update_config: {parallelism: 2, max_failure_ratio: 1}
      resources:
        limits: {cpus: "0.3", memory: 1.1G}
        reservations: {cpus: "0.07"}
      restart_policy: {max_attempts: 3}
networks:
  outside: {external: true}
  ipamDriver: {ipam: {driver: custom}}
  ipamEmpty: {ipam: {}}
  ipamNoSubnet: {ipam: {config: [{}]}}
  nameless: {name: "", driver: ""}
volumes:
  outside: {external: true}
  data: {driver_opts: {}}
  plain: {labels: {}}
  opts: {driver_opts: {type: none, o: bind, device: /data}, labels: {a: b}}
  empty: {driver: "", name: ""}
configs:
  late: {file: files/nginx.conf}
  early: {file: files/empty}
secrets:
  nothing: {file: files/empty}
  driver: {driver: x}

version: "3.8"
services:
  a:
    image: x
    command: a b
    labels: {A: "1", B: "2"}
    environment: {E: "x", F: "y", G: , H: "h"}
    ports: ["9000:1", "80:80", {target: 5, mode: host}]
    healthcheck: {test: ["CMD","a"], retries: 3, interval: 5s}
    init: true
    tty: true
    cap_add: [A]
    extra_hosts: ["z:1"]
    dns: [1.1.1.1]
    stop_grace_period: 5s
    logging: {driver: x, options: {a: b}}
    volumes: ["v:/z", "w:/a:ro"]
    networks: {n: {aliases: [one], ipv4_address: 1.2.3.4}, m: {aliases: [q]}, o: }
    ulimits: {nofile: 5, nproc: {soft: 1, hard: 2}}
    sysctls: {a: "1"}
    secrets: [s, {source: s, target: foo}]
    deploy: {replicas: 3, update_config: {parallelism: 2, delay: 5s}, resources: {limits: {cpus: "1", memory: 5M}}, placement: {constraints: [a==b], max_replicas_per_node: 3}, labels: {x: "1"}, restart_policy: {condition: any, max_attempts: 5}}
    credential_spec: {file: x}
    tmpfs: /a
    env_file: []
networks: {n: {driver: overlay, attachable: true, driver_opts: {a: b}}, m: , o: , p: {external: true}}
volumes: {v: {driver: local, driver_opts: {a: b}}, w: }
secrets: {s: {file: /x, labels: {a: b}}}

version: "3.8"
services:
  a:
    image: y
    command: []
    labels: {A: "", C: "3"}
    environment: {E: "", F: , G: "g", I: "i"}
    ports: ["80:80", "70:7"]
    healthcheck: {test: ["CMD","b"], retries: 0, interval: 0s}
    init: false
    tty: false
    cap_add: [A, B]
    extra_hosts: ["y:1"]
    dns: [2.2.2.2]
    stop_grace_period: 0s
    logging: {options: {a: "", c: d}}
    volumes: ["u:/a", "b:/b"]
    networks: {n: {ipv4_address: 5.5.5.5}, m: , o: {aliases: [k]}}
    ulimits: {nofile: {soft: 7, hard: 8}}
    sysctls: {a: "", b: "2"}
    secrets: [{source: s, mode: 0}, t]
    deploy: {replicas: 0, update_config: {parallelism: 0, delay: 0s, order: start-first}, resources: {limits: {memory: 6M}}, placement: {constraints: [c==d], max_replicas_per_node: 0}, labels: {x: "", y: "2"}, restart_policy: {max_attempts: 0}}
    credential_spec: {registry: y}
    tmpfs: /b
  b: {image: z, ports: ["9000:1", "80:80"]}
networks: {n: {labels: {a: b}}, q: , p: {driver: x}}
volumes: {v: {labels: {a: b}}, u: , b: }
secrets: {s: {labels: {c: d}, file: /y}, t: {external: true}}

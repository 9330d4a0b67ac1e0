version: "3.8"
services:
  a:
    cap_add:
      - A
      - A
      - B
    command:
      - a
      - b
    credential_spec:
      file: x
      registry: "y"
    deploy:
      replicas: 0
      labels:
        x: ""
        "y": "2"
      update_config:
        parallelism: 0
        delay: 5s
        order: start-first
      resources:
        limits:
          cpus: "1"
          memory: "6291456"
      restart_policy:
        condition: any
        max_attempts: 0
      placement:
        constraints:
          - a==b
          - c==d
        max_replicas_per_node: 3
    dns:
      - 1.1.1.1
      - 2.2.2.2
    environment:
      E: x
      F: "y"
      G: g
      H: h
      I: i
    extra_hosts:
      - z:1
      - y:1
    healthcheck:
      test:
        - CMD
        - a
        - CMD
        - b
      interval: 5s
      retries: 0
    image: "y"
    init: true
    labels:
      A: ""
      B: "2"
      C: "3"
    logging:
      driver: x
      options:
        a: ""
        c: d
    networks:
      m:
        aliases:
          - q
      "n":
        ipv4_address: 5.5.5.5
      o:
        aliases:
          - k
    ports:
      - mode: host
        target: 5
      - mode: ingress
        target: 7
        published: 70
        protocol: tcp
      - mode: ingress
        target: 80
        published: 80
        protocol: tcp
      - mode: ingress
        target: 1
        published: 9000
        protocol: tcp
    secrets:
      - source: s
        mode: 0
      - source: t
    stop_grace_period: 5s
    sysctls:
      a: ""
      b: "2"
    tmpfs:
      - /a
      - /b
    tty: true
    ulimits:
      nofile:
        soft: 7
        hard: 8
      nproc:
        soft: 1
        hard: 2
    volumes:
      - type: volume
        target: b:/b
      - type: bind
        source: w:/a
        target: ro
      - type: volume
        target: u:/a
      - type: volume
        target: v:/z
  b:
    image: z
    ports:
      - mode: ingress
        target: 1
        published: 9000
        protocol: tcp
      - mode: ingress
        target: 80
        published: 80
        protocol: tcp
networks:
  m: {}
  "n":
    labels:
      a: b
  o: {}
  p:
    driver: x
  q: {}
volumes:
  b: {}
  u: {}
  v:
    labels:
      a: b
  w: {}
secrets:
  s:
    file: /y
    labels:
      c: d
  t:
    name: t
    external: true

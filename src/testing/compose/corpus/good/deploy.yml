version: "3.8"
services:
  replicated:
    image: app:1
    deploy:
      mode: replicated
      replicas: 6
      endpoint_mode: vip
      labels: ["com.example.tier=front", "bare"]
      update_config:
        parallelism: 3
        delay: 10s
        failure_action: rollback
        monitor: 1m
        max_failure_ratio: 0.3
        order: start-first
      rollback_config:
        parallelism: 2
        delay: 1500ms
        failure_action: pause
        monitor: 2h
        max_failure_ratio: 0.12
        order: stop-first
      resources:
        limits:
          cpus: '0.50'
          memory: 50M
        reservations:
          cpus: '0.0001'
          memory: 20M
          generic_resources:
            - discrete_resource_spec:
                kind: gpu
                value: 2
            - discrete_resource_spec:
                kind: SSD
                value: 1
      restart_policy:
        condition: on-failure
        delay: 5s
        max_attempts: 3
        window: 2m
      placement:
        max_replicas_per_node: 2
        constraints:
          - node.role == manager
          - node.labels.zone != b
        preferences:
          - spread: node.labels.zone
          - spread: node.labels.rack
  global:
    image: app:1
    deploy:
      mode: global
      update_config: {}
      rollback_config: {}
      restart_policy: {}
      resources: {}
      placement: {}
  zero:
    image: app:1
    deploy:
      replicas: 0
      endpoint_mode: dnsrr
      update_config:
        parallelism: 0
        delay: 0s
        max_failure_ratio: 0
      restart_policy:
        condition: none
        max_attempts: 0
        delay: 0s
      resources:
        limits: {}
        reservations: {}
  empty:
    image: app:1
    deploy: {}
  limitsOnly:
    image: app:1
    deploy:
      resources:
        limits:
          memory: 1gb
  any:
    image: app:1
    deploy:
      restart_policy:
        condition: any
        window: 90s

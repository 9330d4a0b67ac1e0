# Templates per task, placement, ulimits and log drivers.
version: '3.8'
services:
  frames:
    image: farm/frames:9
    hostname: "frames-{{.Task.Slot}}"
    volumes: ["tiles:/tiles"]
    stop_grace_period: 10m
    deploy:
      replicas: 6
      placement:
        max_replicas_per_node: 2
        preferences: [{spread: node.labels.rack}]
  encoder:
    image: farm/encoder:9
    volumes:
      - {type: tmpfs, target: /work, tmpfs: {size: 250000000}}
    ulimits:
      memlock: {soft: -1, hard: -1}
      nofile: {soft: 4096, hard: 8192}
  scheduler:
    image: farm/scheduler:9
    ulimits: {nofile: 20000}
    networks:
      default:
      assets:
    deploy:
      update_config: {monitor: 75s, max_failure_ratio: 0.4}
      rollback_config: {order: stop-first}
  previews:
    image: farm/previews:9
    logging:
      driver: json-file
      options: {max-size: "4m", max-file: "7"}
  billing:
    image: farm/billing:9
    logging:
      driver: fluentd
      options: {tag: farm.billing, fluentd-async: "true", fluentd-address: "logs.example:7600"}
networks:
  assets:
    driver: overlay
    driver_opts: {encrypted: ""}
volumes:
  tiles: {name: "tiles-{{.Task.Slot}}"}

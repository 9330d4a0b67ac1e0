# Environment variables in all their forms, and settings shared through anchors.
version: '3'
x-outdoors: &outdoors
  placement: &ridge
    constraints: ["node.hostname==ridge"]
  restart_policy: {condition: any, delay: 20s}
services:
  wind:
    image: weather/sensor:2
    env_file: files/station.env
    environment:
      - OFFSET=
      - FROM_THE_SHELL
      - SITE=${SITE:-north ridge}
      - SENSOR_ID={{.Node.ID}}
    deploy: *outdoors
  rain:
    image: weather/sensor:2
    environment: ["TITLE=Rain gauge", "SINK=http://archive:7200", "PEER=wind:7201", "HEATED=true"]
    deploy:
      <<: *outdoors
      replicas: 3
  archive:
    image: registry.example/weather/archive:2031-03-09T08-00Z
    environment:
      KEEP_DAYS: 400
      SHARDS: '2'
      COMPRESS: "false"
      LISTEN: 0.0.0.0:7200
      SPOOL: /var/spool/readings
      index.mode: by-hour
  forecast:
    image: weather/forecast:7
    environment:
      FLAGS: "-g12 -h48"
      MODEL: "load('/models/alpine')"
      FILTER: "readings | grep ^wind: | cut -d' ' -f 3"
      FEEDS: RAW://:7202,MEAN://_{SITE}:7203
      MEMBER: "{{.Task.Slot}}"
  display:
    image: weather/display
    deploy:
      resources: {limits: {cpus: '0.25', memory: 48m}}

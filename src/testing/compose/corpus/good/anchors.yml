version: "3.7"
x-logging: &logging
  logging: {driver: json-file, options: {max-size: 10m}}
x-env: &env
  SHARED: everywhere
  OTHER: "1"
services:
  one:
    <<: *logging
    image: app:1
    environment:
      <<: *env
      OTHER: "2"
  two:
    <<: *logging
    image: app:2
    environment: *env
volumes: {}
networks: {}
secrets: {}
configs: {}

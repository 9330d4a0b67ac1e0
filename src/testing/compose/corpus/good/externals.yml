version: "3.12"
services:
  app:
    image: app:1
    build:
      context: .
      extra_hosts: ["builder:10.0.0.7"]
    volumes: ["vol:/v", "named:/n"]
    secrets: [key]
    configs: [conf]
volumes:
  vol:
    external:
      name: elsewhere
  named: {external: true}
secrets:
  key:
    external:
      name: outside2
configs:
  conf:
    external:
      name: outside

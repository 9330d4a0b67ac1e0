version: "3.8"
services:
  endpoint:
    image: app:1
    deploy: {endpoint_mode: magic}
  action:
    image: app:1
    deploy: {update_config: {failure_action: explode}}
  credential:
    image: app:1
    credential_spec: {}
  extraHost:
    image: app:1
    extra_hosts: ["justname"]
  isolation:
    image: app:1
    isolation: magic
  noTarget:
    image: app:1
    volumes: [{type: volume, source: x}]
  preference:
    image: app:1
    deploy: {placement: {preferences: [{}]}}
  portMode:
    image: app:1
    ports: [{target: 80, mode: magic}]
  propagation:
    image: app:1
    volumes: ["/a:/a:magic"]
  restart:
    image: app:1
    restart: "always:3"
  condition:
    image: app:1
    deploy: {restart_policy: {condition: never}}
volumes: {x: {}}

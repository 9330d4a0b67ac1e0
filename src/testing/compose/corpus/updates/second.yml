version: "3.8"
services:
  web:
    image: nginx:1.25
    configs: [conf]
    secrets: [key]
    deploy: {replicas: 2}
  db:
    image: postgres:17
  new:
    image: nginx:1.25
configs: {conf: {file: b.txt}}
secrets: {key: {file: b.txt}}
networks: {default: {driver: other}}

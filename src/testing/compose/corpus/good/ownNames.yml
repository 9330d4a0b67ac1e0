version: "3.8"
services:
  app:
    image: app:1
    networks: [front]
    secrets: [key]
    configs: [conf]
    volumes: ["vol:/v"]
    labels: {"com.docker.stack.namespace": mine}
    deploy:
      labels: {"com.docker.stack.image": mine}
networks:
  front: {name: front-net, labels: {"com.docker.stack.namespace": mine}}
secrets:
  key: {name: key.v2, file: files/password.txt}
configs:
  conf: {name: conf.v2, file: files/nginx.conf}
volumes:
  vol: {name: vol.v2, external: true}

version: "3.8"
services:
  fluentd:
    image: fluent/fluentd:v1.16-1
    user: root
    configs: [{source: fluent, target: /fluentd/etc/fluent.conf}]
    volumes: ["/var/log/docker:/fluentd/log"]
    ports: ["24224:24224", "24224:24224/udp"]
    deploy: {mode: global}
  web:
    image: httpd
    ports: ["80"]
    logging:
      driver: fluentd
      options: {fluentd-address: "localhost:24224", tag: "httpd.access", fluentd-async: "true"}
    sysctls: {net.core.somaxconn: 1024}
configs:
  fluent: {file: ./conf/fluent.conf}

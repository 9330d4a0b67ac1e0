version: "3.8"
services:
  json:
    image: app:1
    logging:
      driver: json-file
      options:
        max-size: "200k"
        max-file: 10
  syslog:
    image: app:1
    logging:
      driver: syslog
      options:
        syslog-address: "tcp://192.168.0.42:123"
        tag: "{{.Name}}"
  bare:
    image: app:1
    logging: {}
  none:
    image: app:1
    logging: {driver: none}

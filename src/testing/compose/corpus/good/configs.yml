version: "3.8"
services:
  short:
    image: app:1
    configs: [site, also, outside]
  long:
    image: app:1
    configs:
      - source: site
        target: /etc/nginx/nginx.conf
        uid: "33"
        gid: "33"
        mode: 0400
      - source: also
        target: /etc/also
  credential:
    image: app:1
    configs: [site]
    credential_spec:
      config: spec
configs:
  site:
    file: ./files/nginx.conf
  also:
    name: "own_config"
    file: ./files/password.txt
    labels: {purpose: test}
  spec:
    file: ./files/nginx.conf
  outside:
    external: true

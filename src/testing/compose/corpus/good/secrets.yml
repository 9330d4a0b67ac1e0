version: "3.8"
services:
  short:
    image: app:1
    secrets: [zulu, alpha, outside]
  long:
    image: app:1
    secrets:
      - source: zulu
        target: renamed
        uid: "103"
        gid: "104"
        mode: 0440
      - source: alpha
        mode: 0o400
      - source: named
        target: /absolute/path
      - source: outsideOther
  twice:
    image: app:1
    secrets:
      - source: alpha
        target: one
      - source: alpha
        target: two
secrets:
  zulu:
    file: ./files/password.txt
  alpha:
    file: ./files/nginx.conf
    labels:
      team: shop
      number: 5
  named:
    name: own_name
    file: ./files/password.txt
    labels: ["bare", "key=value"]
  outside:
    external: true
  outsideOther:
    external:
      name: outside2
  unused:
    file: ./files/password.txt

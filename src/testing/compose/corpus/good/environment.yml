version: "3.7"
services:
  map:
    image: app:1
    environment:
      ZULU: last
      ALPHA: first
      NUMBER: 12
      TRUE_TEXT: "true"
      FLOAT: 1.5
      EMPTY: ""
      UNSET:
      GIVEN:
      TEMPLATE: "{{.Service.Name}}.{{.Task.Slot}}"
      DOLLAR: "$$HOME costs $$5"
  list:
    image: app:1
    environment:
      - ZULU=last
      - ALPHA=first=second
      - EMPTY=
      - UNSET
      - GIVEN
    env_file:
      - ./files/first.env
      - ./files/second.env
  file:
    image: app:1
    env_file: files/first.env
    labels:
      - "traefik.enable=true"
      - "only.key"
      - "with.equals=a=b"
  labels:
    image: app:1
    labels:
      number: 7
      text: seven
      flag: "yes"
      nothing:
    deploy:
      labels:
        tier: front
        port: 80

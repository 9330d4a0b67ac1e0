version: "3.8"
services:
  web:
    image: app:1
    build:
      context: ./dir
      dockerfile: Dockerfile-alternate
      args: {buildno: 1}
      labels: ["a=b"]
      cache_from: [alpine]
      shm_size: 1000
      target: prod
      network: host
    cgroup_parent: m-executor-abcd
    container_name: my-web
    depends_on: [db]
    devices: ["/dev/ttyUSB0:/dev/ttyUSB0"]
    external_links: [redis_1]
    links: [db]
    ipc: host
    mac_address: 02:42:ac:11:65:43
    pid: host
    privileged: true
    security_opt: ["label:level:s0:c100,c200"]
    shm_size: 64M
    userns_mode: host
    x-service: {any: thing}
  db:
    image: db:1
x-anything:
  - at all

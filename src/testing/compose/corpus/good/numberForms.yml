version: "3.9"
services:
  hexadecimal:
    image: app:1
    deploy:
      replicas: 0x2
      resources:
        limits: {cpus: "16", memory: 1G, pids: 0x10}
        reservations: {cpus: "0.5", memory: 512m}
  rational:
    image: app:1
    deploy:
      update_config: {max_failure_ratio: "${RATIO:-0.25}"}
      resources:
        limits: {cpus: "0.5"}
        reservations: {cpus: "1.5"}
  separated:
    image: app:1
    deploy:
      replicas: 1_0
      update_config: {max_failure_ratio: "${RATIO:-1}"}
      resources:
        limits: {cpus: "10.5"}
  imageId:
    image: 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff

version: "3.9"
services:
  a:
    image: app:1
    stop_grace_period: 1h2m3s4ms
    deploy:
      resources:
        limits: {cpus: "1", memory: "1024"}
        reservations: {cpus: ".125", memory: 1.5g}
  b:
    image: app:1
    stop_grace_period: 1.5m
    deploy:
      resources:
        limits: {cpus: "2.5", memory: 512k}
        reservations: {cpus: "0", memory: 2048b}

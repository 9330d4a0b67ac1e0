version: "3.9"
services:
  web:
    image: app:1
    deploy:
      resources:
        limits:
          pids: 50
          cpus: "1"
  zero:
    image: app:1
    deploy:
      resources:
        limits:
          pids: 0

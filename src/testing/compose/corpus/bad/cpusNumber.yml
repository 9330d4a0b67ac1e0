version: "3.8"
services:
  web:
    image: app:1
    deploy:
      resources:
        limits:
          cpus: 0.5

version: "3.8"
services:
  web:
    image: app:1
volumes:
  data:
    external: true
    driver: local

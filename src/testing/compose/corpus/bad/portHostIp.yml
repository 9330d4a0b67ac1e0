version: "3.8"
services:
  web:
    image: app:1
    ports:
      - target: 80
        host_ip: 127.0.0.1

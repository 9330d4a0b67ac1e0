version: "3.8"
services:
  web:
    image: app:1
networks:
  front:
    ipam:
      config:
        - subnet: 10.0.0.0/24
          gateway: 10.0.0.1

version: "3.8"
services:
  web:
    image: app:1
networks:
  front:
    name: a
    external: {name: b}

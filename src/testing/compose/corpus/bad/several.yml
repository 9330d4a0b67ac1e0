version: "3.8"
services:
  web:
    imag: app:1
    ports: 80
    deploy:
      replica: 2
  db:
    image: 5
    restart: 1
network: {}

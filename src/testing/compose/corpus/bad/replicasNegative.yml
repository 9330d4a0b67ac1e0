version: "3.8"
services:
  web:
    image: app:1
    deploy:
      replicas: -1

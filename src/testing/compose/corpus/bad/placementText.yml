version: "3.8"
services:
  web:
    image: app:1
    deploy:
      placement: node.role == manager

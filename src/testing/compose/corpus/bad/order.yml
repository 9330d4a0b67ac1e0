version: "3.8"
services:
  web:
    image: app:1
    deploy:
      update_config:
        order: start-frist

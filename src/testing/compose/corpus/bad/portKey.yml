version: "3.8"
services:
  web:
    image: app:1
    ports:
      - target: 80
        publish: 80

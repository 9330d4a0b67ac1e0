version: "3.1"
services:
  web:
    image: app:1
    ports:
      - target: 80

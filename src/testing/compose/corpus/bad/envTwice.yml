version: "3.8"
services:
  web:
    image: app:1
    environment:
      - A=1
      - A=1

version: "3.8"
services:
  web:
    image: app:1
    ports:
      - "8000-8002:80-81"

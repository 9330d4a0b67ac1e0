version: "3.8"
services:
  web:
    image: app:1
    depends_on:
      db:
        condition: service_healthy

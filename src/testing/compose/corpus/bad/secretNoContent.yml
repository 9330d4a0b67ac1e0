version: "3.8"
services:
  web:
    image: app:1
secrets:
  key: {}

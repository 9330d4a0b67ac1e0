version: "3.0"
services:
  web:
    image: app:1
secrets:
  a: {external: true}

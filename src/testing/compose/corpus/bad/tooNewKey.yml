version: "3.3"
services:
  web:
    image: app:1
    init: true

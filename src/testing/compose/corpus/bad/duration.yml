version: "3.8"
services:
  web:
    image: app:1
    stop_grace_period: 10 seconds

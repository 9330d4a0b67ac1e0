version: "3.12"
services:
  web:
    image: app:1
    healthcheck:
      test: ["CMD", "true"]
      start_period: 10s
      start_interval: 500ms

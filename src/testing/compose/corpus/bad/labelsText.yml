version: "3.8"
services:
  web:
    image: app:1
    labels: a=b

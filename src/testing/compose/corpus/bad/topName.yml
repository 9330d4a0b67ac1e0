version: "3.8"
name: shop
services:
  web:
    image: app:1

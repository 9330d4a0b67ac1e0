version: "3.3"
x-more: 1
services:
  web:
    image: app:1

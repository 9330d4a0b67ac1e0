version: "3.8"
services:
  my web:
    image: app:1

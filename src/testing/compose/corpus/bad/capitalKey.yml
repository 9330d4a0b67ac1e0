version: "3.8"
services:
  web:
    Image: app:1

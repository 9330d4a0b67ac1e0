version: "3.8"
services:
  1:
    image: app:1

version: "3.8"
services:
  web: app:1

version: "3.8"
x-a: &a
  b: *a
services:
  web:
    image: app:1

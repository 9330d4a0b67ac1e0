version: "3.8"
x-a: &a {tty: true}
services:
  web:
    <<: *a
    <<: *a
    image: app:1

services:
  web:
    image: nginx:1.25-alpine
    command: echo hello

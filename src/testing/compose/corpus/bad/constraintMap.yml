version: "3.8"
services:
  web:
    image: app:1
    deploy:
      placement:
        constraints:
          - node.role: manager

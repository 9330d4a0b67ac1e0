services:
  base:
    image: registry.lab:5000/web:1.0
    environment:
      - LEVEL=info
      - SHARED=yes
    ports: ['8000:80']
    labels: { owner: ops }
  web:
    extends: base
    environment:
      LEVEL: debug
      DEBUG: true
    ports: ['8001:81']
  worker:
    extends:
      file: common/services.yml
      service: worker
    command: ['work']

version: '2.1'
services:
  proxy:
    image: nginx
    volumes:
      - ./nginx/nginx.conf:/etc/nginx/nginx.conf:ro
      - ./nginx/conf.d:/etc/nginx/conf.d:ro
      - ./html:/usr/share/nginx/html
      - /etc/localtime:/etc/localtime:ro
      - logs:/var/log/nginx
      - ${DATA:-./data}:/data
  sidecar:
    image: registry.lab:5000/web:1.0
    volumes_from: ['proxy:ro']
    volume_driver: local
    volumes: ['side:/side']
volumes:
  logs: {}
  side:

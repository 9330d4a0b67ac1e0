version: '3.3'
services:
  traefik:
    image: traefik:v2.10
    container_name: traefik
    command: ['--providers.docker=true']
    ports: ['80:80', '443:443']
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ./acme:/acme
  whoami:
    image: traefik/whoami
    labels:
      - 'traefik.enable=true'
      - 'traefik.http.routers.whoami.rule=Host(`whoami.localhost`)'
      - 'com.example.team=ops'
  other:
    image: traefik/whoami
    labels:
      traefik.enable: 'true'

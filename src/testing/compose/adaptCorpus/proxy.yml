version: '3.3'
services:
  wiki:
    image: team/wiki
    labels:
      - 'traefik.enable=true'
      - 'traefik.http.routers.wiki.rule=Host(`wiki.localhost`)'
      - 'com.example.team=ops'
  other:
    image: team/wiki
    labels:
      traefik.enable: 'true'
  traefik:
    image: traefik:v2.10
    container_name: traefik
    volumes:
      - ./acme:/acme
      - /var/run/docker.sock:/var/run/docker.sock:ro
    ports: ['7080:80', '7443:443']
    command: ['--providers.docker=true']

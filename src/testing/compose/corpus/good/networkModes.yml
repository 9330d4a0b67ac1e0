version: "3.8"
services:
  host:
    image: nginx
    network_mode: host
  bridge:
    image: nginx
    network_mode: bridge
  other:
    image: nginx
    network_mode: "service:host"
  plain:
    image: nginx
    deploy:
      endpoint_mode: dnsrr

version: "3.8"
services:
  plain:
    image: nginx
  several:
    image: nginx
    networks: [zebra, default, alpha, given, outside]
  withAliases:
    image: nginx
    networks:
      zebra:
        aliases: [two, one, withAliases]
      alpha:
      outside:
        aliases: []
  addresses:
    image: nginx
    networks:
      plan:
        ipv4_address: 10.20.0.10
        ipv6_address: 2001:db8::10
  none:
    image: nginx
    network_mode: none
  host:
    image: nginx
    networks:
      - hostnet
networks:
  zebra:
  alpha:
    driver: overlay
    attachable: true
    internal: true
    labels:
      - "team=shop"
      - "bare"
  plan:
    driver: overlay
    driver_opts:
      encrypted: "true"
      com.docker.network.driver.mtu: 1400
    ipam:
      driver: default
      config:
        - subnet: 10.20.0.0/16
        - subnet: 2001:db8::/64
    labels:
      number: 3
  given:
    name: own-name
    driver: weave
  outside:
    external: true
  hostnet:
    external: true
    name: host
  unused:
    driver: overlay
  alsoUnused:
    external:
      name: outside

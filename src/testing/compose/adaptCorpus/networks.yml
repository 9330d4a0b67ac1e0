name: netshop
services:
  edge:
    image: nginx
    network_mode: host
    ports: ['80:80']
  vpn:
    image: registry.lab:5000/web:1.0
    networks:
      inner:
        ipv4_address: 172.28.0.10
        aliases: [tunnel]
        priority: 1000
        link_local_ips: [169.254.8.8]
  through:
    image: registry.lab:5000/web:1.0
    network_mode: 'service:vpn'
  lonely:
    image: registry.lab:5000/web:1.0
    network_mode: none
  db:
    image: postgres
    container_name: my-postgres
    expose: ['5432']
    ports:
      - '127.0.0.1:5432:5432'
      - 0.0.0.0:5433:5433
      - '[::1]:5434:5434'
      - '6000-6001:6000-6001'
  api:
    image: registry.lab:5000/web:1.0
    links: ['db:database']
    external_links: ['other:thing']
    ports:
      - target: 80
        published: '8080'
        host_ip: 127.0.0.1
        name: web
        app_protocol: http
      - target: 81
        published: '9000-9010'
      - target: 82
        published: '8082'
        mode: host
networks:
  inner:
    driver: bridge
    enable_ipv6: true
    driver_opts:
      com.docker.network.bridge.name: br-shop
    ipam:
      driver: default
      options: { foo: bar }
      config:
        - subnet: 172.28.0.0/16
          gateway: 172.28.0.1
          ip_range: 172.28.5.0/24
  lan:
    driver: macvlan
    driver_opts: { parent: eth0 }

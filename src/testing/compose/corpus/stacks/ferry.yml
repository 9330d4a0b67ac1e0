# Published ports, an external network, and labels with characters that need escaping.
version: '3.3'
services:
  gate:
    image: ferry/gate:5
    command:
      - --listen=:7400
      - --allow=Pier(`north`, `south`)
      - --contact=${CONTACT:-harbor@example.com}
    ports:
      - {target: 7400, published: 7400, mode: host}
      - {target: 7401, published: 7441, protocol: tcp, mode: host}
    networks: [proxy]
  tickets:
    image: ferry/tickets:5
    networks: [proxy]
    deploy:
      labels:
        - gate.match=Host(`${SITE:-tickets.example.com}`)
        - gate.origin=Site:www.${SITE:-example.com}
        - gate.login=purser:$$2y$$05$$example
  positions:
    image: ferry/positions:5
    ports: ["7410:7410", "7410:7410/udp"]
  timetable:
    image: ferry/timetable:5
    ports: ["7420"]
    sysctls: {net.ipv4.tcp_keepalive_time: 240}
  warnings:
    image: ferry/warnings:5
    configs:
      - {source: wind, target: /etc/ferry/wind.ini}
      - {source: fallback, target: /fallback.ini}
configs:
  wind: {file: ./files/limits.ini}
  fallback: {file: ./files/limits.ini}
networks:
  proxy: {external: true}

version: "3.8"
services:
  short:
    image: nginx
    ports:
      - "3000"
      - "8000:80"
      - "9090-9092:8080-8082"
      - "6060:6060/udp"
      - 5000:5000
      - "12400-12402:1240"
      - "4000-4001"
      - "7000:7000/sctp"
      - 53
  host:
    image: nginx
    ports:
      - target: 80
        published: 8080
        protocol: tcp
        mode: host
      - target: 53
        published: 5353
        protocol: udp
      - target: 443
        published: 8443
        mode: ingress
      - target: 9000
      - target: 22
        mode: host
  expose:
    image: nginx
    expose: ["80", "443"]
  unsorted:
    image: nginx
    ports: ["9000:9", "1000:1", "5500:5", "1000:1/udp"]

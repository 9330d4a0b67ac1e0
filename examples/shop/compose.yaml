name: shop
services:
  web:
    build: .
    restart: always
    ports: ['8000:8000']
    environment:
      DATABASE_URL: postgres://shop:${DB_PASSWORD:?}@db/shop
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:17
    restart: always
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}
    volumes: ['data:/var/lib/postgresql/data']
    healthcheck: { test: pg_isready -U shop -h 127.0.0.1, interval: 5s }
    # Swarm's load balancer drops idle connections, so connect to the database directly.
    deploy: { endpoint_mode: dnsrr }
volumes:
  data:

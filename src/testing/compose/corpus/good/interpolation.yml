version: "3.9"
services:
  web:
    image: "shop:${TAG:-latest}"
    command: ["${GIVEN}", "${MISSING-fallback}", "${EMPTY:-was empty}", "${EMPTY-kept empty}", "$GIVEN", "$${GIVEN}"]
    environment:
      INNER: "${GIVEN:?must be given}"
    deploy:
      replicas: ${REPLICAS:-3}
      resources:
        limits:
          cpus: "${CPUS:-0.25}"
          memory: ${MEMORY:-64M}
    ports:
      - "${PORT:-8080}:80"
    read_only: ${READ_ONLY:-true}

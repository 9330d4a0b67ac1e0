# The oldest version 3 format: short syntax, restart policies and keys that a swarm ignores.
version: "3"
networks:
  counter:
  kitchen:
volumes:
  recipes:
services:
  till:
    image: till
    restart: always
    ports:
      - 7100:7000
    links: [oven]
    depends_on: [oven, pantry]
    networks: [counter, kitchen]
  oven:
    image: bakery/oven:4
    command: --preheat=220 --program=RYE-LOAF
    stop_grace_period: 2m15s
    networks: [kitchen]
    deploy:
      mode: replicated
      replicas: 2
      labels: [SHIFT=EARLY]
      update_config: {parallelism: 2, delay: 45s}
      restart_policy: {condition: on-failure, delay: 8s, max_attempts: 4, window: 90s}
  pantry:
    image: bakery/pantry
    volumes:
      - recipes:/srv/recipes
      - ./files:/srv/defaults
    deploy:
      placement:
        constraints: [node.role == manager]
  labels:
    image: labeler:1.2
    stdin_open: true
    tty: true
    shm_size: '96m'
  stocktake:
    image: bakery/pantry
    command: sh -c 'count; echo "$$SHELF"'
    deploy:
      replicas: 0
      labels: ["bakery.schedule=15 4 * * 1"]
      restart_policy: {condition: none}

version: '2.2'
networks:
  maps: { driver: bridge }
volumes:
  roads: { driver: local }
services:
  planner:
    image: maps/planner:3
    mem_limit: ${PLANNER_MEMORY:-768m}
    depends_on: [router]
    environment: { REGION: alps, ROUTERS: '["http://router:7900"]' }
    networks: [maps]
    ports: ['127.0.0.1:7901:7901']
  router:
    image: maps/router:3
    container_name: router
    environment:
      - graph.preload=true
      - 'PROFILES=-bike -foot'
    networks:
      - maps
    ports: ['7900:7900']
    ulimits:
      memlock: { soft: -1, hard: -1 }
    volumes: ['roads:/srv/roads']

version: "3.9"
services:
  registry:
    image: registry:2
    ports: ["5000:5000"]
    environment:
      REGISTRY_STORAGE_DELETE_ENABLED: 'true'
      REGISTRY_HTTP_ADDR: 0.0.0.0:5000
    volumes: ["registry:/var/lib/registry"]
    deploy: &once
      placement: {constraints: ["node.role==manager"]}
      resources: {limits: {cpus: '0.5', memory: 256m}}
  ui:
    image: joxit/docker-registry-ui:main
    ports: ["5001:80"]
    environment: ["REGISTRY_TITLE=My registry", "NGINX_PROXY_PASS_URL=http://registry:5000", "SINGLE_REGISTRY=true"]
    deploy: *once
    depends_on: [registry]
volumes:
  registry: {driver: local, driver_opts: {type: none, device: /data/registry, o: bind}}

version: "3.8"
services:
  crazymax:
    image: crazymax/swarm-cronjob
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    environment: ["TZ=Europe/Berlin", "LOG_LEVEL=info", "LOG_JSON=false"]
    deploy:
      placement:
        constraints: [node.role == manager]
  job:
    image: busybox
    command: sh -c 'date; echo "$$HOSTNAME"'
    deploy:
      mode: replicated
      replicas: 0
      labels:
        - "swarm.cronjob.enable=true"
        - "swarm.cronjob.schedule=0 3 * * *"
        - "swarm.cronjob.skip-running=false"
      restart_policy:
        condition: none

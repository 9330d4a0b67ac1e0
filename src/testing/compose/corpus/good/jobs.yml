version: "3.9"
services:
  once:
    image: app:1
    deploy:
      mode: replicated-job
  several:
    image: app:1
    deploy:
      mode: replicated-job
      replicas: 5
      restart_policy:
        condition: on-failure
        max_attempts: 2
  everywhere:
    image: app:1
    deploy:
      mode: global-job

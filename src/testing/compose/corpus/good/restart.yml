version: "3.8"
services:
  always: {image: "app:1", restart: always}
  unlessStopped: {image: "app:1", restart: unless-stopped}
  onFailure: {image: "app:1", restart: on-failure}
  onFailureTimes: {image: "app:1", restart: "on-failure:5"}
  "no": {image: "app:1", restart: "no"}
  both:
    image: app:1
    restart: always
    deploy:
      restart_policy:
        condition: none

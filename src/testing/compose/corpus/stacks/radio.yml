# Version 3.6, with a service and a config of the same name.
version: "3.6"
services:
  studio: {image: "radio/studio:latest", configs: [{source: studio, target: /studio.ini}]}
  relay: {image: "radio/relay:edge", deploy: {replicas: 5}}
configs:
  studio: {file: ./files/limits.ini}

version: "3.8"
services:
  plain:
    image: nginx
networks:
  default:
    driver: overlay
    attachable: true
    driver_opts:
      encrypted: ""
    ipam:
      config:
        - subnet: 10.77.0.0/24

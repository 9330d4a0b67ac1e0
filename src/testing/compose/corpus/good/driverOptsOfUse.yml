version: "3.13"
services:
  web:
    image: nginx
    networks:
      front:
        driver_opts:
          com.docker.network.endpoint.sysctls: net.ipv4.conf.IFNAME.log_martians=1
networks:
  front:
    name: "{{front}}"
    driver_opts: {}

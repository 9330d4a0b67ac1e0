# Global services that read the host through bind mounts.
version: '3.2'
services:
  disks:
    image: inventory/probe:1
    command: -disks -skip_removable
    volumes: ["/:/host:ro", "/mnt/:/mounts:ro", "/run/udev:/run/udev"]
    deploy:
      mode: global
      resources:
        reservations: {memory: 24M}
        limits: {memory: 3072M}
  packages:
    image: inventory/probe:1
    command: ['--packages', '--root=/host', '--skip=^(lib|fonts)($$|-)']
    volumes:
      - {type: bind, source: /var/lib/dpkg, target: /host/dpkg, read_only: true}
    deploy:
      mode: global
      placement: {constraints: [node.platform.os == linux]}
  containers:
    image: inventory/probe:1
    user: root
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    networks: [probes]
  collector:
    image: inventory/collector:1
    command: -from tcp://tasks.containers:7300
    networks: [default, probes]
    volumes: ["reports:/reports"]
  export:
    image: inventory/export:1
    volumes: ["outbox:/outbox"]
networks:
  probes: {driver: overlay, attachable: true}
volumes:
  reports: {}
  outbox:
    driver: local
    driver_opts: {type: none, o: bind, device: /srv/outbox}

version: "3.8"
services:
  short:
    image: postgres:16
    volumes:
      - data:/var/lib/data
      - data:/var/lib/ro:ro
      - data:/var/lib/nocopy:nocopy
      - both:/both:ro,nocopy
      - /var/lib/anonymous
      - /etc/localtime:/etc/localtime:ro
      - /srv/shared:/shared:rw,rshared
      - ./files:/relative
      - ~/home:/home-of-user
      - /data:/consistent:cached
      - outside:/outside
      - named:/named
      - plain:/plain
      - nfs:/nfs
      - labelled:/labelled
      - /z:/selinux:z
  long:
    image: postgres:16
    volumes:
      - type: volume
        source: data
        target: /data
        read_only: true
        volume:
          nocopy: true
      - type: volume
        target: /anonymous
      - type: volume
        source: nfs
        target: /nfs
        volume: {}
      - type: bind
        source: /srv
        target: /srv
        bind:
          propagation: rslave
      - type: bind
        source: ./files
        target: /relative
        read_only: true
      - type: bind
        source: /c
        target: /c
        consistency: delegated
      - type: tmpfs
        target: /run
        tmpfs:
          size: 67108864
      - type: tmpfs
        target: /tmp
      - type: volume
        source: outside
        target: /outside
  tmpfs:
    image: postgres:16
    tmpfs: /run
  tmpfsList:
    image: postgres:16
    tmpfs:
      - /run
      - /tmp
volumes:
  data:
  both: {}
  plain:
    driver: local
  outside:
    external: true
  named:
    name: the-name
    driver_opts:
      type: tmpfs
  nfs:
    driver: local
    driver_opts:
      type: nfs
      o: addr=10.0.0.1,rw,nfsvers=4
      device: ":/export"
  labelled:
    labels:
      - "owner=me"
    driver: rexray/ebs
    driver_opts:
      size: 20
  unused:
    driver: unused

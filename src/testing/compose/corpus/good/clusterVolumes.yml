version: "3.11"
services:
  web:
    image: app:1
    volumes:
      - type: cluster
        source: group:mygroup
        target: /group
      - type: cluster
        source: disk
        target: /disk
        read_only: true
volumes:
  disk:
    driver: csi
    x-cluster-spec:
      group: mygroup
      access_mode:
        scope: single
        sharing: none
        block_volume: {}
      accessibility_requirements:
        requisite:
          - segments:
              - region=R1
              - zone=Z1
        preferred:
          - segments:
              region: R1
      capacity_range:
        required_bytes: 1G
        limit_bytes: 8G
      secrets:
        - key: mycsisecret
          secret: secret1
      availability: active
  mounted:
    name: csi-mounted
    driver: csi
    x-cluster-spec:
      access_mode:
        scope: multi
        sharing: all
        mount_volume:
          fs_type: ext4
          mount_flags: [noatime]

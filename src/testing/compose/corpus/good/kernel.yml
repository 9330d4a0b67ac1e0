version: "3.8"
services:
  map:
    image: app:1
    sysctls:
      net.core.somaxconn: 1024
      net.ipv4.tcp_syncookies: "0"
    ulimits:
      nproc: 65535
      nofile:
        soft: 20000
        hard: 40000
      core: 0
    cap_add: [NET_ADMIN, sys_time, CAP_CHOWN]
    cap_drop: [ALL, mknod]
  list:
    image: app:1
    sysctls:
      - net.core.somaxconn=2048
      - net.ipv4.ip_forward=1
  both:
    image: app:1
    cap_add: [ALL, NET_ADMIN]
    cap_drop: [ALL, NET_ADMIN, CHOWN, chown]
  empty:
    image: app:1
    cap_add: []
    cap_drop: []
    sysctls: {}
    ulimits: {}
  addAll:
    image: app:1
    cap_add: [ALL]
    cap_drop: [CHOWN, net_raw]
  dropSome:
    image: app:1
    cap_add: [" chown", RESET, chown]
    cap_drop: [NET_RAW, all]

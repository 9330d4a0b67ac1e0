services:
  dind:
    image: docker:dind
    privileged: true
    security_opt: ['seccomp:unconfined']
    devices: ['/dev/fuse:/dev/fuse']
    device_cgroup_rules: ['c 1:3 mr']
    userns_mode: host
    pid: host
    ipc: host
    cgroup_parent: m-executor
    cap_add: [SYS_ADMIN]
    mac_address: 02:42:ac:11:65:43
    domainname: example.com
    uts: host
    gpus: all
    cgroup: host
  gpu:
    image: registry.lab:5000/web:1.0
    deploy:
      resources:
        limits: { cpus: 0.5, memory: 512M }
        reservations:
          devices:
            - driver: nvidia
              count: 1
              capabilities: [gpu]

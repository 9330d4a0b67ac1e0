version: '2.4'
services:
  solver:
    image: registry.lab:5000/web:1.0
    cpus: 1.5
    cpu_shares: 512
    cpuset: '0,1'
    mem_limit: 1g
    mem_reservation: 256m
    memswap_limit: 2g
    mem_swappiness: 10
    pids_limit: 200
    oom_kill_disable: true
    oom_score_adj: 100
    shm_size: 512m
    scale: 3
    group_add: [mail]
    blkio_config: { weight: 300 }
    runtime: nvidia
    storage_opt: { size: 1G }
    cpu_count: 2
    restart: on-failure:5
    ulimits: { nofile: { soft: 1024, hard: 2048 } }
  batch:
    image: registry.lab:5000/web:1.0
    cpu_quota: 50000
    cpu_period: 100000
    pids_limit: -1
    restart: 'no'
